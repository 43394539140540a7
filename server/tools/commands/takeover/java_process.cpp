#include "server/tools/commands/takeover/java_process.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace conclave {

namespace {

bool is_server_class(const std::string& word) {
    return word == "org.apache.zookeeper.server.quorum.QuorumPeerMain" ||
           word == "org.apache.zookeeper.server.ZooKeeperServerMain" ||
           word == "org.apache.pulsar.zookeeper.ZooKeeperStarter";
}

std::vector<std::string> command_line_of(const std::filesystem::path& process) {
    std::ifstream file{process / "cmdline"};
    std::vector<std::string> words;
    for (std::string word; std::getline(file, word, '\0');) {
        words.push_back(word);
    }
    return words;
}

} // namespace

std::vector<zookeeper_process> find_zookeeper_processes() {
    std::vector<zookeeper_process> found;
    std::error_code ignored;
    for (const auto& each : std::filesystem::directory_iterator{"/proc", ignored}) {
        const std::vector<std::string> words = command_line_of(each.path());
        const auto main_class = std::ranges::find_if(words, is_server_class);
        if (words.end() - main_class < 2) {
            continue;
        }
        zookeeper_process& next = found.emplace_back();
        next.configuration_file = each.path() / "cwd" / main_class[1]; // or that, if it is absolute
        for (auto word = words.begin(); word != main_class; ++word) {
            if (word->starts_with("-D")) {
                next.flags.push_back(word->substr(2));
            }
        }
    }
    return found;
}

} // namespace conclave
