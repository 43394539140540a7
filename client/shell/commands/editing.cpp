/// The data of a node in an editor.
#include "client/shell/arguments.hpp"
#include "client/shell/copy/node_server.hpp"
#include "client/shell/ensemble_file.hpp"
#include "client/shell/shell.hpp"

#include <conclave/text.hpp>

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <unistd.h>
#include <utility>

namespace conclave::shell::commands {

namespace operation = client::operation;

namespace {

/// $VISUAL or $EDITOR, which may have arguments of its own.
std::vector<std::string> editor_words() {
    for (const char* const variable : {"VISUAL", "EDITOR"}) {
        if (const std::string value = environment_variable(variable); !value.empty()) {
            std::vector<std::string> words;
            for (const std::string_view word : text::split(value, ' ')) {
                if (!word.empty()) {
                    words.emplace_back(word);
                }
            }
            return words;
        }
    }
    return {"vi"};
}

/// A new file that nobody else can read.
outcome<std::string> write_new_file(bytes_view data) {
    std::string name = (std::filesystem::temp_directory_path() / "conclave-edit-XXXXXX").string();
    const int descriptor = mkstemp(name.data());
    if (descriptor < 0) {
        return failed_because(fmt::format("cannot create the temporary file {}", name));
    }
    ::close(descriptor);
    std::ofstream file{name, std::ios::binary};
    file << data;
    file.close();
    return file ? outcome<std::string>{name}
                : outcome<std::string>{
                      failed_because(fmt::format("cannot write the temporary file {}", name))};
}

outcome<bytes> read_file(const std::string& name) {
    std::ifstream file{name, std::ios::binary};
    if (!file) {
        return failed_because(fmt::format("cannot read the temporary file {}", name));
    }
    std::ostringstream text;
    text << file.rdbuf();
    return text.str();
}

/// Runs the editor; what the file holds afterwards.
outcome<bytes> edited(shell& in, const std::string& name) {
    std::vector<std::string> words = editor_words();
    words.push_back(name);
    const auto ended = in.run_other(words);
    if (!ended) {
        return unexpected{ended.error()};
    }
    if (*ended != 0) {
        return failed_because(fmt::format(
            "the editor {} failed with exit code {}; nothing was written", words.front(), *ended
        ));
    }
    return read_file(name);
}

void remove_file(const std::string& name) {
    std::error_code ignored; // it is in the folder for temporary files
    std::filesystem::remove(name, ignored);
}

/// What an editor has saved before it failed is not thrown away.
failure with_text_kept(failure why, const std::string& name, bytes_view original) {
    const auto left = read_file(name);
    if (left && *left == original) {
        remove_file(name);
    } else {
        why.text += fmt::format(". Your text is saved in {}", name);
    }
    return why;
}

/// Fails with BadVersion if the node is no longer the one that was read. A node that was deleted
/// and created again may have the same version, but not the same czxid.
outcome<>
write_if_unchanged(shell& in, const std::string& path, const client::node_stat& read, bytes data) {
    node_server server{in};
    const std::string server_path = server.to_server(path);
    if (auto learned = server.learn_limits(server_path); !learned) {
        return learned;
    }
    if (!server.takes_extensions()) { // ZooKeeper cannot compare the czxid within the write
        const auto now = in.server().ask(operation::exists{path});
        if (!now || (*now && (*now)->czxid != read.czxid)) {
            return failed_with(now ? errc::bad_version : now.error(), path);
        }
        const auto written = in.server().ask(operation::set{path, std::move(data), read.version});
        return written ? outcome<>{} : failed_with(written.error(), path);
    }
    node_contents contents;
    contents.data = std::move(data);
    const std::array steps{
        check_step(check_node_request{server_path, read.czxid}),
        set_data_step(server_path, contents, read.version.value)};
    const std::size_t size = multi_overhead + steps.front().size() + steps.back().size();
    if (std::cmp_greater(size, server.limits().value().request_size_max)) {
        return failed_because("the data is larger than a server accepts (jute.maxbuffer)");
    }
    const std::error_code error = server.commit(steps).error;
    return error ? failed_with(error, path) : outcome<>{};
}

} // namespace

outcome<> edit(shell& in, const arguments& given) {
    const std::string& path = given.word(0);
    const auto node = in.server().ask(operation::get{path});
    if (!node) {
        return failed_with(node.error(), path);
    }
    const auto name = write_new_file(node->data);
    if (!name) {
        return unexpected{name.error()};
    }
    auto data = edited(in, *name);
    if (!data) {
        return unexpected{with_text_kept(data.error(), *name, node->data)};
    }
    // Editors end a text with a line break; a value that had none gets none.
    if (!node->data.ends_with('\n') && data->ends_with('\n')) {
        data->pop_back();
    }
    if (*data == node->data) {
        remove_file(*name);
        in.print(answer::done{"nothing was changed"});
        return {};
    }
    if (const auto written = write_if_unchanged(in, path, node->stat, *std::move(data)); !written) {
        failure why = written.error();
        if (why.error == errc::bad_version) {
            why.text = path + ": version mismatch: another client has changed or replaced the node";
        }
        return with_sequel(why, fmt::format("Your text is saved in {}", *name));
    }
    remove_file(*name);
    in.print(answer::done{fmt::format(
        "wrote version {}", static_cast<std::int32_t>(std::int64_t{node->stat.version.value} + 1)
    )});
    return {};
}

} // namespace conclave::shell::commands
