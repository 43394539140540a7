#include "server/core/zookeeper/service/writes.hpp"

#include "server/core/zookeeper/service/write_type.hpp"

#include <algorithm>
#include <type_traits>

#include "conclave/function_ref.hpp"

namespace conclave::zookeeper {

namespace {

/// Walks over the records of a multi without acting on them.
class operation_scanner {
public:
    explicit operation_scanner(bytes_view body) : in_(body) {}

    jute::reader& input() { return in_; }

    /// Reads past the record, so that what stands behind it can be judged.
    bool skip(opcode type) {
        switch (write_type_of(type)) {
        case write_type::create:
        case write_type::create2:
        case write_type::create_container:
            return skip_as<create_request>([](const create_request& request) {
                // Unknown flags, and those of a TTL without one: the original cannot decode that
                // (seen on 3.9.5).
                return request.flags >= static_cast<std::int32_t>(create_mode::persistent) &&
                       request.flags <= static_cast<std::int32_t>(create_mode::container);
            });
        case write_type::create_ttl:
            return skip_as<create_ttl_request>();
        case write_type::remove:
            return skip_as<delete_request>();
        case write_type::set_data:
            return skip_as<set_data_request>();
        case write_type::check:
            return skip_as<check_request>();
        case write_type::check_node:
            return skip_as<check_node_request>();
        case write_type::set_metadata:
            return skip_as<set_metadata_request>();
        case write_type::multi_set_acl:
            return skip_as<set_acl_request>();
        case write_type::set_acl:
        case write_type::reconfig:
        case write_type::other:
            break;
        }
        return false;
    }

protected:
    jute::reader in_;

private:
    template <class Request>
    bool skip_as(function_ref<bool(const Request&)> accepts = [](const Request&) { return true; }) {
        Request request;
        in_(request);
        return in_.ok() && accepts(request);
    }
};

/// Prepares single operations out of a stream of records: one for a plain request, several for a
/// multi.
class operation_reader : public operation_scanner {
public:
    operation_reader(tree::preparation& preparation, const tree::requester& by, bytes_view body)
        : operation_scanner(body), preparation_(preparation), by_(by) {}

    /// Decodes and prepares the next record as one of type `type`.
    result<tree::change> prepare(opcode type) {
        switch (write_type_of(type)) {
        case write_type::create:
        case write_type::create2:
        case write_type::create_container:
            return prepare_as<create_request>([&](const create_request& request) {
                return preparation_.create(type, request, -1, by_);
            });
        case write_type::create_ttl:
            return prepare_as<create_ttl_request>([&](const create_ttl_request& request) {
                const create_request plain{request.path, request.data, request.acl, request.flags};
                return preparation_.create(type, plain, request.ttl_ms, by_);
            });
        case write_type::remove:
            return prepare_as<delete_request>([&](const delete_request& request) {
                return preparation_.remove(request, by_);
            });
        case write_type::set_data:
            return prepare_as<set_data_request>([&](const set_data_request& request) {
                return preparation_.set(request, by_);
            });
        case write_type::set_acl:
        case write_type::multi_set_acl:
            return prepare_as<set_acl_request>([&](const set_acl_request& request) {
                return preparation_.set_access(request, by_);
            });
        case write_type::check:
            return prepare_as<check_request>([&](const check_request& request) {
                return preparation_.check(request, by_);
            });
        case write_type::check_node:
            return prepare_as<check_node_request>([&](const check_node_request& request) {
                return preparation_.check(request, by_);
            });
        case write_type::set_metadata:
            return prepare_as<set_metadata_request>([&](const set_metadata_request& request) {
                return preparation_.set(request, by_);
            });
        case write_type::reconfig:
        case write_type::other:
            break;
        }
        in_.fail();
        return unexpected{errc::marshalling_error};
    }

private:
    template <class Request, class Prepare>
    result<tree::change> prepare_as(Prepare prepare) {
        Request request;
        in_(request);
        if (!in_.ok()) {
            return unexpected{errc::marshalling_error};
        }
        auto prepared = prepare(request);
        if (!prepared) {
            return unexpected{prepared.error()};
        }
        return tree::change{*std::move(prepared)};
    }

    tree::preparation& preparation_;
    const tree::requester& by_;
};

prepared_write failed(errc error, std::vector<errc> operations = {}) {
    return {failure{error, std::move(operations)}, {}};
}

/// The operations of a multi; nothing if it is not well-formed.
std::optional<std::vector<opcode>> operations_of(operation_scanner reader) {
    std::vector<opcode> operations;
    while (true) {
        multi_header header;
        reader.input()(header);
        if (!reader.input().ok()) {
            return std::nullopt;
        }
        if (header.done) {
            return operations;
        }
        const auto type = static_cast<opcode>(header.type);
        if (!reader.skip(type)) {
            return std::nullopt;
        }
        operations.push_back(type);
    }
}

/// The code of each operation of a failed multi (zookeeper-protocol 4.3).
std::vector<errc> failure_codes(std::size_t count, std::size_t failing, errc error) {
    std::vector<errc> codes(count, errc::runtime_inconsistency);
    for (std::size_t index = 0; index < failing; ++index) {
        codes[index] = errc::ok;
    }
    codes[failing] = error;
    return codes;
}

/// How the result of an operation of a multi is marked: creates answer like create2 if that was
/// asked or the node is a special one (a createContainer without its flag makes a plain node there;
/// seen on 3.8.0).
opcode result_type(opcode asked, const tree::change& prepared) {
    const auto* create = std::get_if<tree::create_node>(&prepared);
    if (create == nullptr) {
        return asked;
    }
    const bool is_special = create->owner == tree::container_owner || asked == opcode::create_ttl;
    return asked == opcode::create2 || is_special ? opcode::create2 : opcode::create;
}

/// Octets that a change takes in the record, or a few more.
std::size_t record_size(const tree::change& what) {
    constexpr std::size_t fixed = 26; // of the largest kind
    return fixed + tree::size_of_texts(what);
}

prepared_write prepare_action(
    tree::preparation& preparation,
    opcode type,
    bytes_view body,
    const tree::requester& by,
    const write_rules& rules
) {
    if (type == opcode::reconfig) {
        // An ensemble of one that was not configured as an ensemble has nothing to reconfigure
        // (5.2).
        jute::reader in{body};
        reconfig_request request;
        in(request);
        const errc outcome = in.ok() ? errc::unimplemented : errc::marshalling_error;
        return failed(rules.reconfig_enabled ? outcome : errc::reconfig_disabled);
    }
    operation_reader reader{preparation, by, body};
    result<tree::change> prepared = reader.prepare(type);
    if (!prepared) {
        return failed(prepared.error());
    }
    if (record_size(*prepared) > rules.transaction_size_max) {
        return failed(errc::marshalling_error);
    }
    tree_changes single;
    single.changes.push_back(*std::move(prepared));
    return {std::move(single), {}};
}

} // namespace

std::vector<opcode> multi_result_types(bytes_view body, const tree_changes& prepared) {
    std::vector<opcode> types;
    if (const auto asked = operations_of(operation_scanner{body})) {
        for (std::size_t index = 0; index < asked->size(); ++index) {
            types.push_back(result_type((*asked)[index], prepared.changes[index]));
        }
    }
    return types;
}

namespace {

template <class Request>
bool decodes_as(bytes_view body) {
    Request request;
    jute::reader in{body};
    in(request);
    return in.ok();
}

} // namespace

bool is_whole_write(opcode type, bytes_view body) {
    switch (write_type_of(type)) {
    case write_type::create:
    case write_type::create2:
    case write_type::create_container:
        return decodes_as<create_request>(body);
    case write_type::create_ttl:
        return decodes_as<create_ttl_request>(body);
    case write_type::remove:
        return decodes_as<delete_request>(body);
    case write_type::set_data:
        return decodes_as<set_data_request>(body);
    case write_type::set_acl:
        return decodes_as<set_acl_request>(body);
    case write_type::reconfig:
        return decodes_as<reconfig_request>(body);
    case write_type::check:
    case write_type::check_node:
    case write_type::set_metadata:
    case write_type::multi_set_acl:
    case write_type::other:
        break;
    }
    return true;
}

bool adds_data(opcode type, bytes_view body) {
    if (type != opcode::multi) {
        return type != opcode::remove && type != opcode::close_session && type != opcode::reconfig;
    }
    const std::optional<std::vector<opcode>> operations = operations_of(operation_scanner{body});
    return !operations || std::ranges::any_of(*operations, [](opcode each) {
        return each != opcode::remove && each != opcode::check && each != opcode::check_node;
    });
}

bool is_single_check(bytes_view body) {
    jute::reader in{body};
    multi_header first;
    in(first);
    if (first.done || static_cast<opcode>(first.type) != opcode::check) {
        return false;
    }
    check_request check;
    multi_header second;
    in(check, second);
    return in.ok() && second.done;
}

bool sets_metadata(const action& what) {
    const auto* const all = std::get_if<tree_changes>(&what);
    return all != nullptr && std::ranges::any_of(all->changes, [](const tree::change& each) {
               return std::holds_alternative<tree::set_metadata>(each);
           });
}

bytes_view first_path_of(const action& what) {
    const auto path_of = [](const auto& change) -> bytes_view {
        if constexpr (requires { change.path; }) {
            return change.path;
        } else {
            return {};
        }
    };
    if (const auto* all = std::get_if<tree_changes>(&what);
        all != nullptr && !all->changes.empty()) {
        return std::visit(path_of, all->changes.front());
    }
    const auto* const close = std::get_if<close_session>(&what);
    return close != nullptr && !close->ephemerals.empty() ? close->ephemerals.front()
                                                          : bytes_view{};
}

void for_each_operation(bytes_view body, function_ref<void(opcode type, bytes_view record)> visit) {
    operation_scanner scanner{body};
    jute::reader& in = scanner.input();
    multi_header header;
    for (in(header); in.ok() && !header.done; in(header)) {
        const auto type = static_cast<opcode>(header.type);
        const bytes_view rest = in.rest();
        if (read_request request; is_read(type)) {
            in(request);
        } else if (!scanner.skip(type)) {
            return;
        }
        visit(type, rest.substr(0, rest.size() - in.rest().size()));
    }
}

std::optional<prepared_write> long_preparation::work(
    tree::preparation& preparation,
    opcode type,
    bytes_view body,
    const tree::requester& by,
    const write_rules& rules,
    std::size_t& steps
) {
    preparation.begin(type == opcode::multi);
    if (type == opcode::close_session) {
        if (!close(preparation, by.session, rules.named_ephemerals_size_max, steps)) {
            return std::nullopt;
        }
        return prepared_write{std::move(close_), {}};
    }
    if (!scan(body, steps) || !try_operations(preparation, body, by, rules, steps) ||
        (failed_ && !preparation.discard(steps))) {
        return std::nullopt;
    }
    return failed_ ? prepared_write{*std::move(failed_), {}}
                   : prepared_write{std::move(changes_), std::move(operations_)};
}

void long_preparation::refuse(errc with) {
    failed_ = failure{with, {}};
    is_scanned_ = true;
}

/// Creating the statistics node of a quota counts its subtree, while all writes wait. So one multi
/// may have each node counted only once.
bool long_preparation::counts_again(const tree::change& what) {
    const bytes_view subtree = tree::tree::subtree_counted_by(what);
    if (subtree.empty()) {
        return false;
    }
    const bytes prefix = bytes{subtree} + '/';
    const auto next = counted_.lower_bound(prefix);
    const bool overlaps = (next != counted_.end() && next->starts_with(prefix)) ||
                          (next != counted_.begin() && prefix.starts_with(*std::prev(next)));
    counted_.insert(next, prefix);
    return overlaps;
}

/// The record names the ephemerals if their paths are no more than `named_size_max` bytes.
bool long_preparation::close(
    tree::preparation& preparation, session_id which, std::size_t named_size_max, std::size_t& steps
) {
    close_.id = which;
    return preparation.close(which, last_path_, steps, [&](bytes_view path) {
        size_ += sizeof(std::int32_t) + path.size();
        close_.are_named = size_ <= named_size_max;
        if (close_.are_named) {
            close_.ephemerals.emplace_back(path);
        } else {
            close_.ephemerals.clear();
        }
    });
}

/// A multi is well-formed or refused as a whole, before anything of it is tried.
bool long_preparation::scan(bytes_view body, std::size_t& steps) {
    constexpr std::size_t operations_per_step = 4;
    while (!is_scanned_ && steps != 0) {
        operation_scanner scanner{body.substr(offset_)};
        multi_header header;
        scanner.input()(header);
        const auto type = static_cast<opcode>(header.type);
        if (!scanner.input().ok() || (!header.done && !scanner.skip(type))) {
            failed_ = failure{errc::marshalling_error, {}};
        }
        is_scanned_ = failed_ || header.done;
        if (is_scanned_) {
            offset_ = 0;
            changes_.changes.reserve(operations_.size());
        } else {
            offset_ = body.size() - scanner.input().rest().size();
            operations_.push_back(type);
            steps -= operations_.size() % operations_per_step == 0 ? 1 : 0;
        }
    }
    return is_scanned_;
}

bool long_preparation::try_operations(
    tree::preparation& preparation,
    bytes_view body,
    const tree::requester& by,
    const write_rules& rules,
    std::size_t& steps
) {
    operation_reader reader{preparation, by, body.substr(offset_)};
    for (std::size_t index = changes_.changes.size(); !failed_ && index < operations_.size();
         ++index) {
        if (steps == 0) {
            offset_ = body.size() - reader.input().rest().size();
            return false;
        }
        multi_header header;
        reader.input()(header);
        result<tree::change> prepared = reader.prepare(operations_[index]);
        const std::size_t extra_steps = preparation.take_extra_steps();
        rows::spend(steps, tree::steps_per_change + extra_steps);
        row_count_ += 1 + extra_steps;
        is_too_costly_ =
            prepared && std::max(row_count_, preparation.tried_size() / rules.held_bytes_per_row) >
                            rules.row_count_max;
        if (prepared && counts_again(*prepared)) {
            prepared = unexpected{errc::bad_arguments};
        }
        if (prepared && std::holds_alternative<tree::set_metadata>(*prepared) &&
            !rules.is_upgraded) {
            prepared = unexpected{errc::unimplemented};
        }
        size_ += prepared ? record_size(*prepared) : 0;
        if (!prepared) {
            failed_ = failure{errc::ok, failure_codes(operations_.size(), index, prepared.error())};
        } else if (size_ > rules.transaction_size_max || is_too_costly_) {
            failed_ = failure{errc::marshalling_error, {}};
        } else {
            operations_[index] = result_type(operations_[index], *prepared);
            changes_.changes.push_back(*std::move(prepared));
        }
    }
    return true;
}

prepared_write prepare_write(
    tree::preparation& preparation,
    opcode type,
    bytes_view body,
    const tree::requester& by,
    const write_rules& rules
) {
    preparation.begin();
    prepared_write prepared = prepare_action(preparation, type, body, by, rules);
    if (std::holds_alternative<failure>(prepared.what)) {
        preparation.discard();
    }
    return prepared;
}

namespace {

void append_multi_failure(jute::writer& to, const std::vector<errc>& codes) {
    for (const errc each : codes) {
        const auto code = static_cast<std::int32_t>(each);
        to(multi_header{-1, false, code}, code);
    }
    to(multi_header{-1, true, -1});
}

void append_multi_results(
    jute::writer& to,
    const std::vector<opcode>& operations,
    const std::vector<tree::change_result>& results
) {
    for (std::size_t index = 0; index < operations.size(); ++index) {
        to(multi_header{static_cast<std::int32_t>(operations[index]), false, 0});
        switch (write_type_of(operations[index])) {
        case write_type::create:
            to(results[index].path);
            break;
        case write_type::create2:
            to(results[index].path, results[index].after);
            break;
        case write_type::set_data:
            to(results[index].after);
            break;
        case write_type::create_container:
        case write_type::create_ttl:
        case write_type::remove:
        case write_type::set_acl:
        case write_type::check:
        case write_type::check_node:
        case write_type::set_metadata:
        case write_type::multi_set_acl:
        case write_type::reconfig:
        case write_type::other:
            break;
        }
    }
    to(multi_header{-1, true, -1});
}

void append_single_result(jute::writer& to, opcode type, const tree::change_result& outcome) {
    switch (write_type_of(type)) {
    case write_type::create:
        to(outcome.path);
        break;
    case write_type::create2:
    case write_type::create_container:
    case write_type::create_ttl:
        to(outcome.path, outcome.after);
        break;
    case write_type::set_data:
    case write_type::set_acl:
        to(outcome.after);
        break;
    case write_type::remove:
    case write_type::check:
    case write_type::check_node:
    case write_type::set_metadata:
    case write_type::multi_set_acl:
    case write_type::reconfig:
    case write_type::other:
        break;
    }
}

} // namespace

void append_write_reply(
    bytes& out,
    const request_header& header,
    const std::vector<opcode>& operations,
    const write_result& outcome,
    zxid at
) {
    constexpr std::size_t usual_size = 120; // a stat and what stands around it
    out.reserve(out.size() + usual_size);
    const jute::frame_scope frame{out};
    jute::writer to{out};
    to(reply_header{header.id, at, outcome.error});
    if (outcome.error != errc::ok) {
        return;
    }
    if (header.type == opcode::multi) {
        if (outcome.operations.empty()) {
            append_multi_results(to, operations, outcome.changes);
        } else {
            append_multi_failure(to, outcome.operations);
        }
    } else if (!outcome.changes.empty()) {
        append_single_result(to, header.type, outcome.changes.front());
    }
}

} // namespace conclave::zookeeper
