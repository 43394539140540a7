/// Writes to another system while it holds a lock: fencing [SERVERS]
#include <conclave/recipes/blocking.hpp>

#include <iostream>

/// Another system, such as a database. It rejects the requests of former owners of the lock.
class report_storage {
public:
    void write(std::int64_t fencing_token, const std::string& report) {
        if (fencing_token < highest_token_) {
            throw std::runtime_error{"the lock has a new owner, so nothing was written"};
        }
        highest_token_ = fencing_token;
        std::cout << "written: " << report << '\n';
    }

private:
    std::int64_t highest_token_ = 0;
};

int main(int argc, char** argv) {
    try {
        report_storage storage;
        conclave::client::blocking_session zk{{.servers = argc > 1 ? argv[1] : "localhost:2181"}};
        const conclave::recipes::blocking_lock lock{zk, "/locks/report"};

        auto held = lock.acquire();
        storage.write(held.fencing_token().value, "sales of today");
        held.release();
    } catch (const std::exception& failure) {
        std::cerr << failure.what() << "\n";
        return 1;
    }
}
