/// Keeps a decoded message valid when the bytes that it was read from move.
#pragma once

#include "server/core/etcd/kv/messages/wire.hpp"

#include <conclave/types.hpp>

#include <concepts>
#include <type_traits>
#include <variant>
#include <vector>

namespace conclave::kv {

/// An archive that moves all views of a message from one place in memory to a copy of it.
class view_mover {
public:
    view_mover(bytes_view from, bytes_view to) : from_(from.data()), to_(to.data()) {}

    template <class Value>
    void operator()(std::uint32_t /*number*/, const char* /*name*/, Value&& value) {
        move(value);
    }

    template <class Message>
    void move_message(Message& message) {
        Message::fields(*this, message);
    }

private:
    void move(bytes_view& view) {
        if (!view.empty()) {
            view = {to_ + (view.data() - from_), view.size()};
        }
    }

    void move(text_view& view) { move(view.value); }

    template <class Number>
    requires std::integral<Number> || std::is_enum_v<Number>

    void move(Number& /*value*/) {}

    template <class Message>
    requires wire::message<Message, view_mover>

    void move(Message& value) { move_message(value); }

    template <class Element>
    void move(std::vector<Element>& values) {
        for (Element& each : values) {
            move(each);
        }
    }

    template <class Alternative, class Variant>
    void move(one_of_reference<Alternative, Variant>& value) {
        if (auto* held = std::get_if<Alternative>(&value.in)) {
            move(*held);
        }
    }

    const char* from_;
    const char* to_;
};

} // namespace conclave::kv
