// Turns a document of JSON, YAML or TOML into records while its parser reports the parts.
//
// The members of the outermost object are settings, and the entries of the outermost list are records. Only one of them
// is in memory at a time, within the limits of reading.h. One reader owns it. After an error it takes no more calls.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "tools/cli/formats/document_value.h"
#include "tools/cli/formats/reading.h"

namespace henge::cli {

class Document {
 public:
  // `reading` must outlive this object.
  explicit Document(const Reading& reading) : reading_(reading) {}

  // Begins a list or an object.
  absl::Status Open(DocumentValue::Kind kind);
  // Before each member of an object.
  void Name(std::string name) { name_ = std::move(name); }
  absl::Status Add(DocumentValue value);
  absl::Status Close();

  // Whether the next part must be a name.
  bool wants_name() const;
  // The list or object that Close would end. Null if that keeps no items, because they are entries.
  DocumentValue* innermost();

 private:
  struct Level {
    DocumentValue value;
    bool has_entries = false;
  };

  absl::Status Reserve(const DocumentSize& size);
  absl::Status Place(DocumentValue value);
  absl::Status TakeSetting(const std::string& key, DocumentValue value);
  absl::Status TakeEntry(DocumentValue entry);
  absl::Status EndOfEtcd(const DocumentValue& answer);
  absl::Status Refuse(const std::string& why) const;

  const Reading& reading_;
  std::vector<Level> open_;
  std::optional<std::string> name_;
  DocumentSize held_;  // of the present entry
  uint64_t entries_ = 0;
  bool any_value_ = false;  // of etcd
};

}  // namespace henge::cli
