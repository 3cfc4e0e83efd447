// Redis's own format for values, which its RDB files and the payloads of DUMP share. Pure.
//
// Readers and writers exchange a value as rows of words. Ids are "ms-sequence", and numbers are decimal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace henge {

// The rows of a stream come in this order, but each group is followed by its own consumers and pending entries.
enum class RdbSection : uint8_t {
  kField,     // name, value; perhaps the Unix milliseconds at which it expires
  kMember,    // of a set
  kScore,     // member, score
  kItem,      // of a list
  kEntry,     // id, then names and values
  kState,     // last id, entries added, greatest deleted id
  kGroup,     // name, last delivered id, entries read or -1
  kConsumer,  // group, name; perhaps the Unix milliseconds at which it was seen, and at which it was active or -1
  kPending,   // group, consumer, id, Unix milliseconds of the delivery, deliveries
  kString,
};
using RdbRow = std::vector<std::string>;

// The byte before a value.
enum class RdbType : uint8_t {
  kString = 0,
  kList = 1,
  kSet = 2,
  kSortedSetOfTexts = 3,
  kHash = 4,
  kSortedSet = 5,
  kModule = 7,
  kListZiplist = 10,
  kSetIntset = 11,
  kSortedSetZiplist = 12,
  kHashZiplist = 13,
  kListOfZiplists = 14,
  kStream1 = 15,
  kHashListpack = 16,
  kSortedSetListpack = 17,
  kListOfListpacks = 18,
  kStream2 = 19,
  kSetListpack = 20,
  kStream3 = 21,
  kValkeyHashWithExpiries = 22,
  kHashWithExpiries = 24,
  kHashListpackWithExpiries = 25,
  kStream4 = 26,  // with the ids of idempotent producers
  kStream5 = 27,  // with entries that XNACK has released
  kArray = 28,
};

// Markers that a file may have in place of a type byte.
enum class RdbOpcode : uint8_t {
  kKeyMetadata = 243,  // in Valkey: slots that are being imported
  kSlotInfo = 244,
  kFunction = 245,
  kModuleData = 247,
  kIdle = 248,
  kFrequency = 249,
  kAuxiliary = 250,
  kSizes = 251,
  kExpiryMs = 252,
  kExpirySeconds = 253,
  kDatabase = 254,
  kEnd = 255,
};

inline constexpr int kRdbVersionOfRedis5 = 9;
// The first that has all that Henge knows of a stream.
inline constexpr int kRdbVersionOfRedis7 = 10;
// The first with fields that expire.
inline constexpr int kRdbVersionOfRedis74 = 12;
// From 9 on Valkey counts from here, and its new types have numbers that Redis uses otherwise.
inline constexpr int kRdbVersionOfValkey9 = 80;

// It holds the pending entries that XNACK has released. Redis shows them under this name, too.
inline constexpr char kConsumerOfReleased[] = "";

// The flags of an entry in a stream's listpack.
inline constexpr int64_t kRdbEntryDeleted = 1;
inline constexpr int64_t kRdbEntryHasSameNames = 2;

struct RdbStreamId {
  uint64_t ms = 0;
  uint64_t sequence = 0;

  auto operator<=>(const RdbStreamId&) const = default;
  std::string Text() const;
  // A part that is no number counts as 0.
  static RdbStreamId Parse(std::string_view text);
};

// Goes on from `crc`, which is 0 at first. The polynomial is that of Jones.
uint64_t RdbChecksum(uint64_t crc, std::string_view bytes);

// Of at most 8 bytes.
uint64_t LittleEndianNumber(std::string_view bytes);
uint64_t BigEndianNumber(std::string_view bytes);
int64_t SignedLittleEndianNumber(std::string_view bytes);
void AppendLittleEndian(uint64_t number, size_t bytes, std::string* out);
void AppendBigEndian(uint64_t number, size_t bytes, std::string* out);

void AppendRdbLength(uint64_t length, std::string* out);
void AppendRdbString(std::string_view text, std::string* out);

}  // namespace henge
