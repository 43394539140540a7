/// Work on data directories and backups, which `conclaved` does: `conclave doctor DIR` runs
/// `conclaved doctor DIR`.
#include "client/shell/commands/maintenance.hpp"

#include "client/shell/admin_endpoint.hpp"
#include "client/shell/arguments.hpp"
#include "client/shell/shell.hpp"

#include <algorithm>
#include <filesystem>

namespace conclave::shell::commands {

namespace {

/// The one beside this program, else the one that PATH finds.
std::string server_program() {
    std::error_code failed;
    const std::filesystem::path here = std::filesystem::read_symlink("/proc/self/exe", failed);
    const std::filesystem::path beside = here.parent_path() / "conclaved";
    return std::filesystem::exists(beside, failed) ? beside.string() : "conclaved";
}

bool has_option(
    const std::vector<std::string>& words, std::initializer_list<std::string_view> any
) {
    return std::any_of(words.begin(), words.end(), [&](const std::string& word) {
        return std::find(any.begin(), any.end(), word.substr(0, word.find('='))) != any.end();
    });
}

/// Passes the shell's files for TLS on, unless the user names others.
void add_tls_files(std::vector<std::string>& words, const client::tls_files& files) {
    if (!files.trusted.empty() && !has_option(words, {"--ca"})) {
        words.insert(words.end(), {"--ca", files.trusted});
    }
    if (!files.certificate.empty() && !has_option(words, {"--certificate", "--key"})) {
        const std::string& key = files.private_key.empty() ? files.certificate : files.private_key;
        words.insert(words.end(), {"--certificate", files.certificate, "--key", key});
    }
}

void add_tenant(std::vector<std::string>& words, const std::string& tenant) {
    if (!tenant.empty() && !has_option(words, {"--tenant"})) {
        words.insert(words.end(), {"--tenant", tenant});
    }
}

} // namespace

outcome<> run_server_program(shell& in, std::string name, const std::vector<std::string>& words) {
    std::vector<std::string> whole{server_program(), std::move(name)};
    whole.insert(whole.end(), words.begin(), words.end());
    const auto ended = in.run_other(whole);
    if (!ended) {
        return failed_because(
            ended.error().text + "; install the server's package, or add its folder to PATH"
        );
    }
    return *ended == 0 ? outcome<>{} : failed_as(static_cast<exit_code>(*ended), {});
}

outcome<> add_admin_options(shell& in, std::vector<std::string>& words, bool names_all) {
    if (!has_option(words, {"--admin", "-a"})) {
        const auto first = find_admin_endpoint(in);
        if (!first) {
            return unexpected{first.error()};
        }
        std::string list = to_string(*first);
        for (const http_address& each :
             names_all ? find_admin_endpoints(in) : std::vector<http_address>{}) {
            list += to_string(each) == to_string(*first) ? "" : "," + to_string(each);
        }
        words.insert(words.end(), {"--admin", list});
    }
    const std::string& token_file = in.chosen().token_file;
    if (!token_file.empty() && !has_option(words, {"--token-file", "--credentials-file"})) {
        words.insert(words.end(), {"--token-file", token_file});
    }
    add_tls_files(words, in.chosen().tls);
    return {};
}

outcome<> backup(shell& in, const arguments& given) {
    std::vector<std::string> words = given.words();
    if (!words.empty() && !has_option(words, {"--help", "-h", "--verify"})) {
        if (auto added = add_admin_options(in, words); !added) {
            return added;
        }
        add_tenant(words, in.tenant());
    }
    return run_server_program(in, "backup", words);
}

outcome<> restore(shell& in, const arguments& given) {
    std::vector<std::string> words = given.words();
    add_tenant(words, in.chosen().tenant);
    return run_server_program(in, "restore", words);
}

outcome<> doctor(shell& in, const arguments& given) {
    return run_server_program(in, "doctor", given.words());
}

outcome<> mirror(shell& in, const arguments& given) {
    return run_server_program(in, "mirror", given.words());
}

/// `import` is something else here.
outcome<> import_zookeeper(shell& in, const arguments& given) {
    return run_server_program(in, "import", given.words());
}

} // namespace conclave::shell::commands
