#include "server/ports/net/peers/peer_message.hpp"

#include <conclave/jute.hpp>
#include <conclave/server_list.hpp>

#include <algorithm>

namespace conclave::net {

namespace {

enum class message_type : std::uint8_t {
    hello = 1,
    ready = 2,
    open = 3,
    refusal = 4,
    inquiry = 5,
    roster = 6
};

constexpr bytes_view hello_magic = "CONCPEER";
constexpr bytes_view inquiry_magic = "CONCPEER list the members\r\n\r\n";
constexpr std::size_t sentence_size_max = 512;

void transfer(auto& archive, auto& id) {
    for (auto& octet : id) {
        archive(octet);
    }
}

/// What follows the versions.
void transfer_body(auto& archive, auto& hello, auto& cluster) {
    archive(hello.server, hello.addressee);
    transfer(archive, cluster);
    transfer(archive, hello.storage);
    archive(hello.boot, hello.lost_link);
}

bool is_server(server_id id) {
    return id.value <= server_id_max;
}

/// Nothing that could forge a log line or confuse a terminal.
std::string printable(bytes_view text) {
    std::string clean{text.substr(0, sentence_size_max)};
    std::replace_if(
        clean.begin(), clean.end(), [](char each) { return each < ' ' || each > '~'; }, '?'
    );
    return clean;
}

std::optional<replica::cluster_standing> decode_standing(jute::reader in) {
    replica::cluster_standing standing;
    in(standing);
    return in.ok() ? std::optional{standing} : std::nullopt;
}

/// `in` is at the standing, which precedes the proof.
std::optional<replica::membership_proof> decode_proof(jute::reader in) {
    replica::cluster_standing skipped;
    replica::membership_proof proof;
    in(skipped, proof);
    return in.ok() ? std::optional{std::move(proof)} : std::nullopt;
}

std::optional<peer_message> decode_hello(jute::reader in) {
    if (in.rest().substr(0, hello_magic.size()) != hello_magic) {
        return std::nullopt;
    }
    in = jute::reader{in.rest().substr(hello_magic.size())};
    peer_hello hello;
    in(hello.version_min, hello.version_max);
    if (!in.ok() || hello.version_min > hello.version_max) {
        return std::nullopt;
    }
    if (hello.version_min > peer_version_max) {
        return hello;
    }
    unique_id cluster{};
    transfer_body(in, hello, cluster);
    if (!in.ok() || !is_server(hello.server) || !is_server(hello.addressee)) {
        return std::nullopt;
    }
    if (cluster != unique_id{}) {
        hello.cluster = cluster;
    }
    constexpr std::size_t mark_size = 16;
    const bool has_mark = in.rest().size() >= mark_size;
    if (has_mark) {
        in(hello.mark);
    }
    constexpr std::size_t beginning_size = 13;
    if (has_mark && in.rest().size() >= beginning_size) {
        hello.standing = decode_standing(in);
        hello.proof = decode_proof(in);
        in(hello.began);
    }
    // Octets that follow are for newer versions.
    return hello;
}

std::optional<peer_message> decode_open(jute::reader in) {
    peer_open open;
    in(open.link_number);
    if (!in.ok() || open.link_number == 0) {
        return std::nullopt;
    }
    return open;
}

std::optional<peer_message> decode_refusal(jute::reader in) {
    std::uint16_t code = 0;
    bytes_view sentence;
    in(code, sentence);
    if (!in.ok()) {
        return std::nullopt;
    }
    peer_refusal refusal{refusal_code{code}, printable(sentence), in.rest().starts_with('\1')};
    if (in.rest().starts_with('\0')) {
        refusal.standing = decode_standing(jute::reader{in.rest().substr(1)});
    }
    return refusal;
}

std::optional<peer_message> decode_roster(jute::reader in) {
    peer_roster roster;
    in(roster.mark, roster.version, roster.lines);
    if (in.ok() && !in.rest().empty()) {
        roster.is_serving = in.rest().starts_with('\1');
    }
    return in.ok() ? std::optional<peer_message>{std::move(roster)} : std::nullopt;
}

class message_writer {
public:
    explicit message_writer(bytes& out) : out_(out), archive_(out) {}

    void operator()(const peer_hello& hello) {
        begin(message_type::hello);
        out_.append(hello_magic);
        archive_(hello.version_min, hello.version_max);
        const unique_id cluster = hello.cluster.value_or(unique_id{});
        transfer_body(archive_, hello, cluster);
        if (hello.standing && hello.proof) {
            archive_(hello.mark, *hello.standing, *hello.proof);
        } else if (hello.standing) {
            archive_(hello.mark, *hello.standing);
        } else if (hello.began != replica::beginning{}) {
            archive_(hello.mark, hello.began);
        } else if (hello.mark != cluster_mark{}) {
            archive_(hello.mark);
        }
    }

    /// An HTTP server, such as a member of etcd, answers once it has seen the end of a line.
    void operator()(const peer_inquiry&) {
        begin(message_type::inquiry);
        out_.append(inquiry_magic);
    }

    void operator()(const peer_roster& roster) {
        begin(message_type::roster);
        archive_(roster.mark, roster.version, roster.lines);
        if (roster.is_serving.has_value()) {
            archive_(*roster.is_serving);
        }
    }

    void operator()(const peer_ready&) { begin(message_type::ready); }

    void operator()(const peer_open& open) {
        begin(message_type::open);
        archive_(open.link_number);
    }

    void operator()(const peer_refusal& refusal) {
        begin(message_type::refusal);
        archive_(
            static_cast<std::uint16_t>(refusal.code),
            bytes_view{refusal.sentence}.substr(0, sentence_size_max)
        );
        if (refusal.is_sender_empty) {
            archive_(true);
        } else if (refusal.standing) {
            archive_(false, *refusal.standing);
        }
    }

private:
    void begin(message_type type) { archive_(static_cast<std::uint8_t>(type)); }

    bytes& out_;
    jute::writer archive_;
};

} // namespace

bytes encode(const peer_message& message) {
    bytes payload;
    std::visit(message_writer{payload}, message);
    return payload;
}

std::optional<peer_message> decode_peer_message(bytes_view payload) {
    jute::reader in{payload};
    std::uint8_t type = 0;
    in(type);
    switch (static_cast<message_type>(type)) {
    case message_type::hello:
        return decode_hello(in);
    case message_type::ready:
        return peer_ready{};
    case message_type::open:
        return decode_open(in);
    case message_type::refusal:
        return decode_refusal(in);
    case message_type::inquiry:
        return in.rest().starts_with(inquiry_magic) ? std::optional<peer_message>{peer_inquiry{}}
                                                    : std::nullopt;
    case message_type::roster:
        return decode_roster(in);
    }
    return std::nullopt;
}

bool has_common_version(const peer_hello& hello) {
    return hello.version_min <= peer_version_max && hello.version_max >= peer_version_min;
}

std::string text_of(const unique_id& id) {
    constexpr bytes_view digits = "0123456789abcdef";
    std::string text;
    for (const std::uint8_t octet : id) {
        text.push_back(digits[octet >> 4U]);
        text.push_back(digits[octet & 0xfU]);
    }
    return text;
}

} // namespace conclave::net
