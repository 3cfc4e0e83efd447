// Turns a JSON, YAML or TOML document into records while the parser reports its parts.
//
// Each member of the outermost object is a setting, and each entry of the outermost list is a record. Only one setting
// or entry is in memory at a time, within the limits of reading.h. One reader owns a Document, and must not call it
// again after an error.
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
  // Sets the name of the next value. Call it before each member of an object.
  void Name(std::string name) { name_ = std::move(name); }
  absl::Status Add(DocumentValue value);
  absl::Status Close();

  // Returns whether the parser must next report the name of an object's member.
  bool wants_name() const;
  // Returns the list or object that Close() would end, or null if its items become records instead of being stored. A
  // list or object must be open.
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
  DocumentSize held_;  // The size of the current entry so far.
  uint64_t entries_ = 0;
  // Whether any entry had a field "value". An etcd dump in which no entry has that field may have been made with keys
  // only.
  bool any_value_ = false;
};

}  // namespace henge::cli
