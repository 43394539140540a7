#include "client/shell/scratch_file.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <unistd.h>

namespace conclave::shell {

namespace {

std::filesystem::path scratch_folder() {
    std::error_code failed;
    const std::filesystem::path chosen = std::filesystem::temp_directory_path(failed);
    return failed ? "/tmp" : chosen;
}

} // namespace

std::unique_ptr<std::iostream> make_scratch_file() {
    std::string name = (scratch_folder() / "conclave-XXXXXX").string();
    const int descriptor = ::mkstemp(name.data());
    if (descriptor < 0) {
        return std::make_unique<std::stringstream>();
    }
    ::close(descriptor);
    auto file =
        std::make_unique<std::fstream>(name, std::ios::in | std::ios::out | std::ios::binary);
    ::unlink(name.c_str());
    if (!*file) {
        return std::make_unique<std::stringstream>();
    }
    return file;
}

outcome<> rewind_scratch_file(std::iostream& file) {
    file.clear(file.rdstate() & std::ios::badbit); // an earlier reading has reached the end
    if (!file.flush() || !file.seekg(0)) {
        return failed_because(fmt::format(
            "no space for temporary files in {}: free some space, or set $TMPDIR to another folder",
            scratch_folder().string()
        ));
    }
    return {};
}

void node_list::add(const listed_node& node) {
    *file_ << node.depth << ' ' << node.path << '\0';
    ++count_;
}

outcome<> node_list::rewind() {
    return rewind_scratch_file(*file_);
}

outcome<std::optional<listed_node>> node_list::next() {
    listed_node node;
    *file_ >> node.depth;
    file_->ignore();
    if (!std::getline(*file_, node.path, '\0')) {
        return std::optional<listed_node>{};
    }
    return std::optional{std::move(node)};
}

} // namespace conclave::shell
