// SPDX-License-Identifier: Apache-2.0
#include "probe/sync_port.h"

#include <algorithm>
#include <array>

#include <openssl/err.h>

#include "base/crypto/certificate_facts.h"
#include "probe/protocol.h"

namespace scout::probe {
namespace {

void take_shown(const SSL* tls, Dial& dial) {
    constexpr int most_authorities = 200;
    if (const auto* chain = SSL_get_peer_cert_chain(tls); sk_X509_num(chain) > 0) {
        dial.certificate = pem_text(sk_X509_value(chain, 0));
    }
    const auto* names = SSL_get0_peer_CA_list(tls);
    for (int i = 0; i < std::min(sk_X509_NAME_num(names), most_authorities); ++i) {
        dial.authorities.push_back(name_text(sk_X509_NAME_value(names, i)));
    }
}

}  // namespace

Dial dial_sync_port(const Endpoint& address, const Budget& budget) {
    Dial dial{.address = to_text(address)};
    auto link = Link::dial(address, SOCK_STREAM, budget.part(answer_limit));
    if (!link) {
        dial.reach = budget.over() ? Reach::untried : link.error();
        return dial;
    }
    const auto context = make_tls_context();
    constexpr std::array<unsigned char, 3> http2{2, 'h', '2'};
    SSL_CTX_set_alpn_protos(context.get(), http2.data(), http2.size());
    const auto waiting = budget.part(answer_limit);
    char first = 0;
    const bool spoke =
        link->shake_hands(context.get(), waiting) && link->read(bytes_of(first), waiting);
    const char* const reason = ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    take_shown(link->tls(), dial);
    dial.detail = reason == nullptr ? "" : reason;
    // Its alert may be overtaken by the reset of a server that closes with our last words unread.
    const bool judged =
        spoke || reason != nullptr || (!dial.authorities.empty() && !waiting.over());
    if (judged && !dial.certificate.empty()) {
        dial.reach = Reach::open;
    } else if (!budget.over()) {
        dial.reach = waiting.over() || reason != nullptr ? Reach::silent : Reach::reset;
    }
    return dial;
}

}  // namespace scout::probe
