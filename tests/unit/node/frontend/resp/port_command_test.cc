#include "node/frontend/resp/port_command.h"

#include <gtest/gtest.h>

namespace henge::port_command_test {

TEST(PortCommandTest, EachRowCanRunAndIsDescribed) {
  const PortCommandTable table;
  for (const KnownCommand& command : table.all()) {
    SCOPED_TRACE(command.spec.name);
    EXPECT_EQ(table.Named(command.spec.name), &command) << "two rows have this name";
    EXPECT_TRUE(command.spec.summary.ends_with('.'));
    const bool needs_subcommand = !command.subcommands.empty() && command.spec.arity == -2;
    EXPECT_TRUE(command.handler != nullptr || needs_subcommand || FindKeyCommand(command.spec.name) == &command.spec);
    EXPECT_TRUE(!command.HasFlag("admin") || command.spec.role == Role::kAdmin);
  }
  EXPECT_EQ(table.Named("evalsha")->spec.role, table.Named("eval")->spec.role);
  EXPECT_EQ(table.Named("evalsha_ro")->spec.role, table.Named("eval_ro")->spec.role);
}

TEST(PortCommandTest, ASubcommandIsCalledOnlyThroughItsContainer) {
  const PortCommandTable table;
  const auto error_of = [&table](const CommandWords& words) {
    std::string error;
    table.Resolve(words, &error);
    return error;
  };
  EXPECT_EQ(error_of({"CLIENT", "Id"}), "");
  EXPECT_TRUE(error_of({"client|help", "x"}).starts_with("ERR unknown command"));
  EXPECT_EQ(error_of({"client"}), "ERR wrong number of arguments for 'client' command");
  EXPECT_EQ(error_of({"client", "id", "x"}), "ERR wrong number of arguments for 'client|id' command");
  EXPECT_EQ(error_of({"client", "pause"}), "ERR unknown subcommand 'pause'. Try CLIENT HELP.");
}

}  // namespace henge::port_command_test
