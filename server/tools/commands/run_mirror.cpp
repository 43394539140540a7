#include "server/daemon/log_output.hpp"
#include "server/tools/commands/admin_download.hpp"
#include "server/tools/commands/all_commands.hpp"
#include "server/tools/commands/command_parser.hpp"
#include "server/tools/commands/data_arguments.hpp"
#include "server/tools/commands/progress_display.hpp"
#include "server/tools/commands/secret_file.hpp"
#include "server/tools/from_etcd/mirror.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <csignal>
#include <cstdlib>

namespace conclave {

namespace {

/// The arguments of `conclaved mirror`.
struct mirror_order {
    std::vector<std::string> places;
    std::string log_directory;
    std::string credentials_file;
    remote::tls_files tls;
    bool finishes = false;
    bool is_rehearsal = false;
};

void add_options(CLI::App& to, mirror_order& order) {
    to.add_option(
          "places",
          order.places,
          "The client URLs of the etcd members, separated by commas, followed by the new dataDir "
          "or a configuration file that names it. The dataDir must not contain Conclave data"
    )
        ->required()
        ->expected(1, 2)
        ->option_text("ENDPOINTS DATADIR");
    add_log_directory(to, order.log_directory, "Default: dataDir");
    const auto add_file = [&](const char* name, std::string& value, const char* description) {
        return add_option(to, name, "FILE", value, description)->check(CLI::ExistingFile);
    };
    add_file(
        "--credentials-file",
        order.credentials_file,
        "Log in with the NAME:PASSWORD in the first line of FILE. The user needs the root role"
    );
    add_file(
        "--ca", order.tls.trusted, "The trusted CA certificates (PEM). Default: the system's CAs"
    );
    auto* const certificate =
        add_file("--certificate", order.tls.certificate, "The client certificate (PEM)");
    add_file("--key", order.tls.private_key, "With --certificate: its private key (PEM)")
        ->needs(certificate);
    auto* const finish = to.add_flag(
        "--finish",
        order.finishes,
        "Tell the mirror that is running in DATADIR to block all writes to etcd by raising the "
        "CORRUPT alarm, and to complete the data directory"
    );
    to.add_flag("--rehearsal", order.is_rehearsal, "With --finish: leave etcd writable")
        ->needs(finish);
}

result<migration::source_settings, std::string> source_of(const mirror_order& order) {
    migration::source_settings source;
    source.tls = order.tls;
    const bool has_tls_files = !order.tls.trusted.empty() || !order.tls.certificate.empty();
    for (const std::string_view each : text::split(order.places.front(), ',')) {
        const auto address = parse_admin_address(std::string{text::trim(each)});
        if (!address) {
            return unexpected{fmt::format(
                "invalid endpoint \"{}\": expected HOST:PORT, http://HOST:PORT or "
                "https://HOST:PORT",
                text::printable(each)
            )};
        }
        const bool is_secure = address->origin.is_encrypted || has_tls_files;
        source.urls.push_back((is_secure ? "https://" : "http://") + to_string(*address));
    }
    if (order.credentials_file.empty()) {
        return source;
    }
    const auto line = read_secret(order.credentials_file);
    if (!line) {
        return unexpected{line.error()};
    }
    const std::size_t colon = line->find(':');
    if (colon == 0 || colon == std::string::npos) {
        return unexpected{
            fmt::format("the first line of {} is not NAME:PASSWORD", order.credentials_file)};
    }
    source.user = line->substr(0, colon);
    source.password = line->substr(colon + 1);
    return source;
}

void print_line(const std::string& line) {
    // The mirror continues if its output is closed.
    static_cast<void>(std::puts(line.c_str()));
    static_cast<void>(std::fflush(stdout));
}

int follow_etcd(const mirror_order& order, const maintenance::data_place& into) {
    const auto source = source_of(order);
    if (!source) {
        return usage_error(source.error());
    }
    print_log_lines(log_level::error); // reports an unusable renewal of the TLS files
    catch_stop_signals();
    std::signal(SIGPIPE, SIG_IGN);
    try {
        fmt::print("{}", migration::mirror{*source, into, print_line}.run());
        return EXIT_SUCCESS;
    } catch (const migration::call_failure& failed) {
        return failure(fmt::format(
            "{}. {}",
            failed.what(),
            failed.code() == kv::grpc_code::unavailable
                ? "Check the client URL of etcd, and for TLS --ca, --certificate and --key"
                : "With authentication, --credentials-file must name a user with the role root"
        ));
    } catch (const migration::damage& found) {
        return failure(fmt::format(
            "cannot copy the data of {}: {}. The source must be etcd 3.4 or later; try another "
            "member",
            order.places.front(),
            found.what()
        ));
    }
}

int finish_mirror(const mirror_order& order, const maintenance::data_place& into) {
    using migration::finish_mode;
    const auto report = migration::request_finish(
        into.data_directory, order.is_rehearsal ? finish_mode::rehearsal : finish_mode::stop_writes
    );
    if (!report) {
        return failure(report.error());
    }
    fmt::print("{}", *report);
    return EXIT_SUCCESS;
}

} // namespace

int run_mirror(int count, char** values) {
    mirror_order order;
    CLI::App command{
        "Copy a running etcd (3.4 to 3.7) into a new data directory, including revisions, history, "
        "leases, users and roles. The command keeps copying new writes until you run a second "
        "command with --finish. For an ensemble, run the mirror on one server, and start the other "
        "servers empty.",
        "conclaved mirror"};
    add_options(command, order);
    command.footer("Examples:\n"
                   "  conclaved mirror etcd1:2379,etcd2:2379 /var/lib/conclave\n"
                   "  conclaved mirror --finish /var/lib/conclave\n\n"
                   "Exit codes: 0 success, 1 the copy failed, 2 an argument is wrong.");
    const char* const usage = "[OPTIONS] ENDPOINTS DATADIR\n"
                              "       conclaved mirror --finish [--rehearsal] DATADIR";
    if (const auto done = parse(command, usage, count, values)) {
        return *done;
    }
    if (order.places.size() != (order.finishes ? 1U : 2U) || order.places.front().empty()) {
        return usage_error("expected ENDPOINTS and DATADIR, or --finish and DATADIR");
    }
    const auto into = find_place(order.places.back(), order.log_directory);
    if (!into) {
        return exit_bad_usage;
    }
    return order.finishes ? finish_mirror(order, *into) : follow_etcd(order, *into);
}

} // namespace conclave
