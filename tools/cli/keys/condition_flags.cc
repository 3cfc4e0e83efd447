#include "tools/cli/keys/condition_flags.h"

#include <CLI/App.hpp>

#include "core/base/quantity.h"

namespace henge::cli {

std::optional<WriteCondition> ConditionFlags::Condition(const std::string& context) const {
  if (unchanged) return WriteCondition::Unchanged(context);
  if (value.has_value()) return WriteCondition::Value(*value);
  if (version.has_value()) return WriteCondition::Version(*version);
  return absent ? std::optional(WriteCondition::Absent()) : std::nullopt;
}

void AddConditionFlags(CLI::App& command, ConditionFlags& flags, bool with_absent) {
  CLI::Option* const context = command.get_option("--context");
  command.add_flag("--if-unchanged", flags.unchanged, "Only if nobody has written the key since the read of --context")
      ->needs(context);
  CLI::Option* const version =
      command.add_option("--if-version", flags.version, "Only if the key has this version; linearizable buckets")
          ->transform(CLI::Validator(ReadWholeNumber, ""))
          ->excludes(context);
  // --if-value needs a callback, because the parser would treat an empty value as a missing option.
  CLI::Option* const value = command
                                 .add_option_function<std::string>(
                                     "--if-value", [&flags](const std::string& text) { flags.value = text; },
                                     "Only if the key has this value; linearizable buckets")
                                 ->excludes(context, version);
  if (!with_absent) return;
  command.add_flag("--if-absent", flags.absent, "Only if the key has no value")
      ->excludes(context, version, value, command.get_option("--blind"));
  version->excludes(command.get_option("--blind"));
  value->excludes(command.get_option("--blind"));
}

}  // namespace henge::cli
