#include "core/base/manual_page.h"

#include <gtest/gtest.h>

namespace henge {
namespace manual_page_test {

TEST(ManualPageTest, WritesTheMacrosOfMan) {
  ManualPage page("henge", 1, "1.2", "a program");
  page.Section("OPTIONS");
  page.Item("--name NAME", "The\nname.");
  page.Text("One paragraph.");
  EXPECT_EQ(page.text(),
            ".TH HENGE 1 \"\" \"Henge 1.2\" \"Henge\"\n"
            ".SH \"NAME\"\nhenge \\- a program\n"
            ".SH \"OPTIONS\"\n"
            ".TP\n.B \"\\-\\-name NAME\"\nThe name.\n"
            ".PP\nOne paragraph.\n");
}

TEST(ManualPageTest, NoTextBecomesAMacroOrAnEscape) {
  ManualPage page("henge", 1, "1.2", "a program");
  const size_t head = page.text().size();
  page.Lines(".dot\n'quote\n\\n \"x\"");
  EXPECT_EQ(page.text().substr(head), ".PP\n.nf\n\\&.dot\n\\&'quote\n\\en \"x\"\n.fi\n");
  page.Subsection("say \"hi\"");
  EXPECT_NE(page.text().find(".SS \"say \\(dqhi\\(dq\"\n"), std::string::npos);
}

}  // namespace manual_page_test
}  // namespace henge
