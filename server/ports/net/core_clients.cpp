/// The clients' side of the core loop: what comes from connections, and what goes back to them.
#include "server/core/replica/containment.hpp"
#include "server/core/zookeeper/service/frames.hpp"
#include "server/ports/net/core_loop.hpp"
#include "server/ports/net/zookeeper/client_connection.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <utility>

namespace conclave::net {

std::optional<std::size_t> core_loop::word_argument_size(bytes_view first_four) const {
    return words_.argument_size ? words_.argument_size(first_four) : std::nullopt;
}

void core_loop::on_connect(const connection_pointer& from) {
    open_batch();
    client_connection::core_notes& notes = from->notes_of_core();
    const auto [id, is_admitted] = replica_.connect(from->tenant(), from->peer(), now_);
    notes.id = id;
    clients_.emplace(notes.id, from);
    if (std::optional<bytes> subject = from->certificate_subject()) {
        replica_.zookeeper_of(id).on_certificate(notes.id, *std::move(subject));
    }
    if (!is_admitted || stopping_ != stop_phase::running) {
        notes.is_closing = true;
        network_.deliver({from, {}, delivery::next_step::close_at_once});
    }
}

void core_loop::on_frames(const connection_pointer& from, bytes_view frames) {
    open_batch();
    if (!from->notes_of_core().is_closing) {
        feed_client(from, frames);
    }
}

void core_loop::on_ready(const connection_pointer& from) {
    on_frames(from, from->notes_of_core().held);
}

/// Keeps the frames that the replica does not want yet.
void core_loop::feed_client(const connection_pointer& from, bytes_view frames) {
    client_connection::core_notes& notes = from->notes_of_core();
    const replica::time_point arrived = from->arrived().time_since_epoch();
    const bytes_view rest =
        replica_.zookeeper_of(notes.id).on_frames(notes.id, frames, now_, arrived);
    if (frames.data() != notes.held.data() || rest.size() != frames.size()) {
        bytes{rest}.swap(notes.held);
    }
    waiting_for_turn_.push_back(from);
}

void core_loop::on_room(const connection_pointer& from) {
    open_batch();
    if (!from->notes_of_core().is_closing) {
        const zookeeper::connection_id id = from->notes_of_core().id;
        replica_.zookeeper_of(id).go_on(id, now_);
    }
}

bool core_loop::wants(zookeeper::connection_id from, bytes_view frames) const {
    return std::as_const(replica_).zookeeper_of(from).wants_frame(
        from, frames.empty() ? frames : zookeeper::take_frame(frames)
    );
}

void core_loop::on_word(const connection_pointer& from, bytes_view word, bytes_view argument) {
    open_batch();
    client_connection::core_notes& notes = from->notes_of_core();
    if (notes.is_closing) {
        return;
    }
    notes.is_closing = true;
    const word_port::receiver reply = [this, from](std::optional<bytes> text) {
        using step = delivery::next_step;
        const step next = text ? step::close : step::close_at_once;
        open_batch(); // its end sends what is delivered
        network_.deliver({from, std::move(text).value_or(bytes{}), next});
    };
    if (words_.answer_later && words_.answer_later(from->tenant(), word, reply)) {
        return;
    }
    std::optional<bytes> text;
    static_cast<void>(contain("answering a four-letter word", [&] {
        text = words_.answer(from->tenant(), word, argument, now_).value_or(bytes{});
    }));
    reply(std::move(text));
}

void core_loop::on_disconnect(const connection_pointer& gone) {
    open_batch();
    client_connection::core_notes& notes = gone->notes_of_core();
    notes.is_closing = true;
    replica_.disconnect(notes.id);
    clients_.erase(notes.id);
    if (logins_ != nullptr) {
        logins_->forget(notes.id);
    }
}

void core_loop::hand_to_logins() {
    for (zookeeper::login_token& each : outputs_.logins) {
        if (clients_.contains(each.from)) { // the port would keep the login of a closed connection
            logins_->check(std::move(each));
        }
    }
    outputs_.logins.clear();
}

void core_loop::on_login(zookeeper::connection_id of, std::optional<sasl::outcome> checked) {
    asio::post(context(), [this, of, checked = std::move(checked)] {
        if (stopping_ == stop_phase::running) {
            open_batch();
            if (checked) {
                replica_.zookeeper_of(of).on_login(of, *checked, now_);
            } else if (const auto at = clients_.find(of); at != clients_.end()) {
                at->second->notes_of_core().is_closing = true;
                network_.deliver({at->second, {}, delivery::next_step::close});
            }
        }
    });
}

void core_loop::deliver_outputs() {
    for (zookeeper::client_output& each : outputs_.clients) {
        const auto at = clients_.find(each.to);
        if (at == clients_.end()) {
            deliver_to_local(std::move(each));
            continue;
        }
        client_connection::core_notes& notes = at->second->notes_of_core();
        if (notes.is_closing) {
            continue;
        }
        notes.is_closing = each.close;
        network_.deliver(
            {at->second,
             std::move(each.frames),
             each.close ? delivery::next_step::close : delivery::next_step::none,
             each.has_more}
        );
    }
    outputs_.clients.clear();
}

/// Lets connections go on whose frames the replica has taken, or would take now.
void core_loop::give_turns() {
    std::erase_if(waiting_for_turn_, [this](const connection_pointer& each) {
        client_connection::core_notes& notes = each->notes_of_core();
        if (notes.is_closing) {
            bytes{}.swap(notes.held);
            return true;
        }
        if (!wants(notes.id, notes.held)) {
            return false;
        }
        using step = delivery::next_step;
        network_.deliver({each, {}, notes.held.empty() ? step::read : step::ask_again});
        return true;
    });
}

void core_loop::close_all_at_once() {
    for (const auto& [id, each] : clients_) {
        each->notes_of_core().is_closing = true;
        network_.deliver({each, {}, delivery::next_step::close_at_once});
    }
}

} // namespace conclave::net
