/// Cuts JSON documents out of the body of a request.
#pragma once

#include <conclave/types.hpp>

#include <optional>

namespace conclave::etcd {

/// The documents follow each other, with or without white space between them, and arrive in pieces
/// of any size. Finds only where they end: whether they are valid JSON is for the parser to say.
class json_splitter {
public:
    void append(bytes_view piece) { text_ += piece; }

    /// Nothing more will come: what waits is a document, even if it is incomplete.
    void finish() { is_finished_ = true; }

    /// Removes and returns the next document that is complete.
    [[nodiscard]] std::optional<bytes> take();

    /// Bytes that wait for the rest of their document.
    [[nodiscard]] std::size_t size() const { return text_.size() - taken_size_; }

private:
    [[nodiscard]] bool ends_document(char next);

    bytes text_;
    std::size_t taken_size_ = 0;   ///< of `text_`; removed when no whole document is left
    std::size_t scanned_size_ = 0; ///< of what follows that
    std::size_t depth_ = 0;        ///< objects and arrays that are open there
    bool is_in_string_ = false;
    bool is_escaped_ = false;
    bool is_finished_ = false;
};

} // namespace conclave::etcd
