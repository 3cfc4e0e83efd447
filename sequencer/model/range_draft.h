// A page of a range while its sequencer puts it together (T69).
//
// Stored records are behind the sequencer's memory, and are read at different times. So the draft also gets the names
// of the keys that were written lately. Page() reads those from memory, all in one step. Each other key is as it was
// stored.
//
// Does no I/O. Owned by its job; the Tenure tells it of writes for as long as it lives.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/model/messages/command_message.h"
#include "core/model/ring/record_key.h"
#include "sequencer/model/range_page.h"

namespace henge {

class RangeDraft {
 public:
  // If more keys of the range are written, the page ends with the last of so many.
  static constexpr size_t kWrittenKeysMax = 1024;
  // No entry is added to a page that it would make larger, since gRPC's clients refuse 4 MiB by default.
  static constexpr size_t kPageBytesMax = (size_t{4} << 20) - (size_t{64} << 10);

  // Each stored key of the range is a client's key behind `tag`.
  RangeDraft(JobRange asked, std::string_view tag) : asked_(std::move(asked)), tag_(tag) {}

  // Returns the range in stored keys.
  RecordRange StoredRange() const;
  std::string_view ClientKeyOf(std::string_view stored) const { return stored.substr(tag_.size()); }

  // Notes a write that the stored records may lack. It may be of any key.
  void NoteWrite(const RecordKey& key);

  // These add the live keys that the stored records show, in the order of the range. AddLoaded() is for a key that
  // takes `bytes` in memory and is to be read there, because its main record isn't all of it.
  void Add(JobPage::Entry stored);
  void AddLoaded(std::string key, size_t bytes);
  bool IsFull() const { return listed_.size() >= asked_.keys.limit || bytes_ >= asked_.bytes_max; }
  size_t bytes() const { return bytes_; }
  // Notes that all stored keys up to the client's key `last` have been added, or all of the range if `done`.
  void Cover(std::string_view last, bool done);

  // Returns the page as of `now_ms`. `read` returns the present state of a client's key, or nullopt if it is absent.
  using Reader = absl::FunctionRef<std::optional<JobPage::Entry>(const std::string& key)>;
  JobPage Page(int64_t now_ms, Reader read) const;

 private:
  struct Listed {
    JobPage::Entry entry;
    bool is_loaded = false;
  };
  // A key of the page. Its state is `stored`, or is in memory if that is null.
  struct Candidate {
    const std::string* key = nullptr;
    const JobPage::Entry* stored = nullptr;
  };

  // Returns the listed and the written keys in the order of the range, each once.
  std::vector<Candidate> Candidates() const;
  const std::string& LastWritten() const { return asked_.keys.reverse ? *written_.begin() : *written_.rbegin(); }

  const JobRange asked_;
  const std::string tag_;
  std::vector<Listed> listed_;
  size_t bytes_ = 0;
  std::string last_;
  bool done_ = false;
  std::set<std::string, std::less<>> written_;
  bool forgot_writes_ = false;  // True if keys behind LastWritten() were written too.
};

}  // namespace henge
