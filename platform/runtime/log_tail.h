// The end of the log in memory, for reports about a node whose log goes elsewhere. Thread-safe.
#pragma once

#include <cstddef>
#include <deque>
#include <iterator>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace henge {

class LogTail {
 public:
  explicit LogTail(size_t bytes_max = size_t{256} << 10) : bytes_max_(bytes_max) {}

  // Drops the oldest lines if there are more than `bytes_max` bytes then.
  void Add(std::string line) {
    std::lock_guard lock(mutex_);
    bytes_ += line.size();
    lines_.push_back(std::move(line));
    while (bytes_ > bytes_max_) {
      bytes_ -= lines_.front().size();
      lines_.pop_front();
    }
  }

  // The newest lines of at most `bytes_max` bytes, the oldest of them first.
  std::vector<std::string> Last(size_t bytes_max) const {
    std::lock_guard lock(mutex_);
    auto first = lines_.end();
    for (size_t bytes = 0; first != lines_.begin(); --first) {
      bytes += std::prev(first)->size();
      if (bytes > bytes_max) break;
    }
    return {first, lines_.end()};
  }

 private:
  const size_t bytes_max_;
  mutable std::mutex mutex_;
  std::deque<std::string> lines_;  // protected by mutex_, as bytes_
  size_t bytes_ = 0;
};

}  // namespace henge
