// SPDX-License-Identifier: Apache-2.0
#include "base/crypto/certificate_facts.h"

#include <cstddef>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "base/crypto/digest.h"
#include "base/crypto/openssl_handles.h"

namespace scout {
namespace {

constexpr std::size_t most_certificates = 100;

template <class Write>
std::string written(Write write) {
    const openssl::Bio out{BIO_new(BIO_s_mem())};
    write(out.get());
    std::string text(BIO_ctrl_pending(out.get()), '\0');
    BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
    return text;
}

std::string key_text(const EVP_PKEY* key) {
    const char* kind = key == nullptr ? nullptr : EVP_PKEY_get0_type_name(key);
    return kind == nullptr ? "unknown"
                           : std::string{kind} + " " + std::to_string(EVP_PKEY_get_bits(key));
}

}  // namespace

std::string name_text(const X509_NAME* name) {
    return written([name](BIO* out) { X509_NAME_print_ex(out, name, 0, XN_FLAG_RFC2253); });
}

std::string pem_text(const X509* certificate) {
    return written([certificate](BIO* out) { PEM_write_bio_X509(out, certificate); });
}

std::vector<CertificateFacts> certificate_facts(std::string_view pem) {
    std::vector<CertificateFacts> all;
    const openssl::Bio text{BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()))};
    std::string no_password;
    while (text && all.size() < most_certificates) {
        const openssl::Certificate one{
            PEM_read_bio_X509(text.get(), nullptr, nullptr, no_password.data())};
        if (!one) {
            break;
        }
        auto own = pem_text(one.get());
        const auto validity = validity_of(own).value_or(Validity{});
        all.push_back(
            {.subject = name_text(X509_get_subject_name(one.get())),
             .issuer = name_text(X509_get_issuer_name(one.get())),
             .fingerprint = sha256_hex(written([&one](BIO* out) { i2d_X509_bio(out, one.get()); })),
             .key = key_text(X509_get0_pubkey(one.get())),
             .validity = validity,
             .pem = std::move(own)});
    }
    ERR_clear_error();
    return all;
}

}  // namespace scout
