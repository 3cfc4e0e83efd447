#include "node/peer/large_frames.h"

#include <gtest/gtest.h>

#include "core/runtime/transport.h"

namespace henge {
namespace large_frames_test {

class LargeFramesTest : public ::testing::Test {
 protected:
  void SetUp() override { ExpectToPass("hello"); }

  std::string Next() { return std::string(reader_.Next().value().value_or("")); }
  void ExpectToPass(const std::string& small) {
    reader_.Append(std::string(FrameHeader(small.size()).data(), kFrameHeaderBytes) + small);
    EXPECT_EQ(Next(), small);
  }
  void FillWindow() {
    while (!sender_.empty() && sender_.is_window_open()) {
      sender_.WriteNextPiece([this](auto header, auto body) { reader_.Append(std::string(header).append(body)); });
    }
  }

  LargeFrames sender_;
  FrameReader reader_;
};

TEST_F(LargeFramesTest, ASmallFramePassesAndProgressKeepsThePeerBusy) {
  const std::string large = std::string(kPieceWindowBytes, 'a') + "end";
  sender_.Add(large, MonotonicTime());
  FillWindow();
  ExpectToPass("small");
  EXPECT_EQ(sender_.busy_until(), MonotonicTime::min()) << "a frozen peer's system takes bytes too";
  const MonotonicTime later = MonotonicTime() + kTransferNoticedAfter;
  sender_.Hear({.confirmed = reader_.TakePieceNews().received}, later);
  EXPECT_EQ(sender_.busy_until(), later + kBusyAfterProgress);
  FillWindow();
  EXPECT_TRUE(Next() == large);
}

TEST_F(LargeFramesTest, PiecesMustAddUp) {
  reader_.Append(PieceHeader(1, 5, false) + "a" + PieceHeader(1, 5, false) + "b");
  EXPECT_TRUE(absl::IsInvalidArgument(reader_.Next().status()));
}

TEST_F(LargeFramesTest, PiecesMakeNoLargerFrameThanTheLimit) {
  reader_.Append(PieceHeader(1, kSocketFrameBytesMax, false) + "a");
  EXPECT_TRUE(absl::IsInvalidArgument(reader_.Next().status()));
}

}  // namespace large_frames_test
}  // namespace henge
