// The table of commands: each row has a spec and a handler. To add a command, add both to the file of its group.
//
// Constant data; any thread.
#pragma once

#include <span>
#include <string_view>

#include "redis/command_call.h"
#include "redis/command_spec.h"

namespace henge {

struct CommandRow {
  CommandSpec spec;
  void (*handler)(CommandCall&) = nullptr;

  // Checks the client's role, runs the handler, and then checks the limits on work and reply size.
  void Run(CommandCall call) const;
};

inline constexpr KeyPlaces kNoKeys{};
inline constexpr KeyPlaces kOneKey{1, 1, 1};
inline constexpr KeyPlaces kTwoKeys{1, 2, 1};
inline constexpr KeyPlaces kOnlyKeys{1, -1, 1};
inline constexpr KeyPlaces kKeyOfSubcommand{2, 2, 1};

std::span<const CommandRow> StringRows();
std::span<const CommandRow> MetaRows();
std::span<const CommandRow> BitmapRows();
std::span<const CommandRow> SetRows();
std::span<const CommandRow> SortedSetRows();
std::span<const CommandRow> SortedRangeRows();
std::span<const CommandRow> GeoRows();
std::span<const CommandRow> HyperLogLogRows();
std::span<const CommandRow> HashRows();
std::span<const CommandRow> FieldExpiryRows();
std::span<const CommandRow> ListEndRows();
std::span<const CommandRow> ListRows();
std::span<const CommandRow> StreamRows();
std::span<const CommandRow> StreamReadRows();
std::span<const CommandRow> GroupRows();
std::span<const CommandRow> PendingRows();
std::span<const CommandRow> KeyRows();
std::span<const CommandRow> ExpiryRows();
std::span<const CommandRow> SortRows();
std::span<const CommandRow> DumpRows();
std::span<const CommandRow> DatabaseRows();
std::span<const CommandRow> ScriptRows();
std::span<const CommandRow> WatchRows();
std::span<const CommandRow> PublishRows();
std::span<const CommandRow> ConnectionRows();
std::span<const CommandRow> SdkRows();
std::span<const CommandRow> SdkItemRows();
const CommandRow& FunctionRow();

// Returns the row of the command with this name, ignoring case, or null.
const CommandRow* FindCommandRow(std::string_view name);

}  // namespace henge
