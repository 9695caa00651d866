// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <openssl/types.h>

#include "base/crypto/certificates.h"

namespace scout {

/// What a certificate says of itself.
struct CertificateFacts {
    std::string subject;  ///< as name_text()
    std::string issuer;
    std::string fingerprint;  ///< SHA-256, as digest.h writes it
    std::string key;          ///< "EC 256"
    Validity validity;
    std::string pem;  ///< this one alone
};

/// Of the certificates in a PEM text, up to the first that cannot be read; at most 100. Any thread.
[[nodiscard]] std::vector<CertificateFacts> certificate_facts(std::string_view pem);

/// "CN=kubevirt.io@1700000000", in ASCII (RFC 2253).
[[nodiscard]] std::string name_text(const X509_NAME* name);
[[nodiscard]] std::string pem_text(const X509* certificate);

}  // namespace scout
