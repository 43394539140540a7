#include "server/ports/sasl/login_service.hpp"

#include <catch2/catch.hpp>

#include <future>

namespace conclave::sasl {
namespace {

/// Answers with all tokens of its login so far.
class echoing_login final : public exchange {
public:
    outcome next(bytes_view token) override { return step{tokens_ += token}; }

private:
    bytes tokens_;
};

TEST_CASE("login service: a closed connection leaves no token and no login", "[sasl]") {
    const zookeeper::connection_id first{1};
    const zookeeper::connection_id second{2};
    std::promise<void> is_busy;
    std::promise<void> may_continue;
    std::promise<void> is_done;
    std::vector<bytes> answers;
    const auto report = [&](zookeeper::connection_id, const std::optional<outcome>& checked) {
        answers.push_back(*(*checked)->token);
        if (answers.size() == 1) {
            is_busy.set_value();
            may_continue.get_future().wait();
        } else if (answers.back().ends_with('c')) {
            is_done.set_value();
        }
    };
    login_service service{
        {[] {
            return std::make_unique<echoing_login>();
        }},
        {},
        report};
    service.check({first, "a"});
    is_busy.get_future().wait();
    service.check({second, "b"});
    service.forget(second);
    const bool is_first_closed = GENERATE(false, true);
    if (is_first_closed) {
        service.forget(first);
    }
    service.check({first, "c"});
    may_continue.set_value();
    is_done.get_future().wait();
    CHECK(answers == std::vector<bytes>{"a", is_first_closed ? "c" : "ac"});
}

TEST_CASE("login service: a mechanism that throws neither accepts nor rejects", "[sasl]") {
    std::promise<std::optional<outcome>> reported;
    login_service service{
        {[]() -> std::unique_ptr<exchange> {
            throw std::length_error{"too long"};
        }},
        {},
        [&](zookeeper::connection_id, std::optional<outcome> checked) {
            reported.set_value(std::move(checked));
        }};
    service.check({zookeeper::connection_id{1}, "a"});
    CHECK_FALSE(reported.get_future().get().has_value());
}

} // namespace
} // namespace conclave::sasl
