// Turns keys into the bytes of an RDB file that Redis 7.0 and later, and Valkey, load. A field that expires needs
// Redis 7.4. One thread uses it.
//
// It holds one collection in memory. Each call returns the next bytes of the file. Without those of End(), no server
// takes the file for whole.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "henge/client.h"
#include "redis/model/rdb/value_writer.h"
#include "tools/cli/formats/collection_part.h"

namespace henge::cli {

class RdbFileWriter {
 public:
  std::string Begin();
  std::string Select(int database);
  // A string, or a hash with all its fields.
  std::string Add(const ScanItem& item);
  std::string Add(const ScanItem& item, const CollectionPart& part);
  std::string AddLibrary(std::string_view text);
  std::string End();

 private:
  std::string EndKey(const ScanItem& item);
  std::string Checked(std::string bytes);
  RdbValueWriter& value();

  std::optional<RdbValueWriter> value_;
  std::string text_;  // of a string in pieces
  uint64_t checksum_ = 0;
};

}  // namespace henge::cli
