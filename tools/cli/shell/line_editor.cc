#include "tools/cli/shell/line_editor.h"

#include <fcntl.h>
#include <histedit.h>
#include <sys/stat.h>

#include <algorithm>
#include <clocale>
#include <cstdio>
#include <utility>

#include "platform/os/file_descriptor.h"

namespace henge::cli {
namespace {

constexpr int kHistoryLinesMax = 1000;

std::string CommonStart(const std::vector<std::string>& words) {
  std::string common = words.front();
  for (const std::string& word : words) {
    common.resize(static_cast<size_t>(std::mismatch(common.begin(), common.end(), word.begin(), word.end()).first -
                                      common.begin()));
  }
  return common;
}

// Each line goes to the file at once: the terminal may vanish, and other shells add to the same file.
void AppendToHistory(const std::string& path, const std::string& line) {
  FileDescriptor descriptor(open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  std::FILE* const file = descriptor.valid() ? fdopen(descriptor.get(), "a") : nullptr;
  if (file == nullptr) return;
  descriptor.Release();
  std::fseek(file, 0, SEEK_END);  // an empty file gets a first line that names its format
  History* const one = history_init();
  HistEvent event;
  history(one, &event, H_SETSIZE, 1);
  history(one, &event, H_ENTER, line.c_str());
  history(one, &event, H_SAVE_FP, file);
  history_end(one);
  std::fclose(file);
}

}  // namespace

class LineEditor::Impl {
 public:
  Impl(std::string prompt, std::string history_file, Complete complete)
      : prompt_(std::move(prompt)), history_file_(std::move(history_file)), complete_(std::move(complete)) {
    std::setlocale(LC_CTYPE, "");  // for characters of several bytes
    history_ = history_init();
    HistEvent event;
    history(history_, &event, H_SETSIZE, kHistoryLinesMax);
    history(history_, &event, H_SETUNIQUE, 1);
    if (!history_file_.empty()) LoadHistory();
    editor_ = el_init("henge", stdin, stdout, stderr);
    el_set(editor_, EL_CLIENTDATA, this);
    el_set(editor_, EL_PROMPT, &Impl::Prompt);
    el_set(editor_, EL_EDITOR, "emacs");
    el_set(editor_, EL_HIST, history, history_);
    el_set(editor_, EL_ADDFN, "henge-complete", "Complete the word", &Impl::CompleteWord);
    el_set(editor_, EL_BIND, "^I", "henge-complete", nullptr);
    el_set(editor_, EL_BIND, "^R", "em-inc-search-prev", nullptr);
    // Ctrl-C is a key here, not a signal.
    el_set(editor_, EL_SETTY, "-d", "-isig", nullptr);
    el_set(editor_, EL_BIND, "^C", "em-kill-line", nullptr);
  }
  ~Impl() {
    el_end(editor_);
    history_end(history_);
  }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  std::optional<std::string> Read() {
    int bytes = 0;
    const char* text = el_gets(editor_, &bytes);
    if (text == nullptr || bytes <= 0) return std::nullopt;
    std::string line(text, static_cast<size_t>(bytes));
    while (!line.empty() && (line.back() == '\n' || line.back() == '\r')) line.pop_back();
    if (line.empty() || line.front() == ' ') return line;
    HistEvent event;
    history(history_, &event, H_ENTER, line.c_str());
    if (!history_file_.empty()) AppendToHistory(history_file_, line);
    return line;
  }

 private:
  void LoadHistory() {
    HistEvent event;
    const int lines = history(history_, &event, H_LOAD, history_file_.c_str());
    if (lines > 2 * kHistoryLinesMax) history(history_, &event, H_SAVE, history_file_.c_str());
  }

  static Impl& Of(EditLine* editor) {
    void* self = nullptr;
    el_get(editor, EL_CLIENTDATA, &self);
    return *static_cast<Impl*>(self);
  }
  static char* Prompt(EditLine* editor) { return Of(editor).prompt_.data(); }

  static unsigned char CompleteWord(EditLine* editor, int) {
    const LineInfo* info = el_line(editor);
    std::string unfinished;
    const std::vector<std::string> words = Of(editor).complete_(std::string(info->buffer, info->cursor), &unfinished);
    if (words.empty()) return CC_REFRESH_BEEP;
    std::string more = CommonStart(words).substr(unfinished.size());
    if (words.size() == 1) more += ' ';
    if (!more.empty()) return el_insertstr(editor, more.c_str()) == 0 ? CC_REFRESH : CC_ERROR;
    std::string list = "\n";
    for (const std::string& word : words) list += word + "  ";
    std::fputs((list + "\n").c_str(), stdout);
    return CC_REDISPLAY;
  }

  std::string prompt_;
  const std::string history_file_;
  const Complete complete_;
  History* history_ = nullptr;
  EditLine* editor_ = nullptr;
};

LineEditor::LineEditor(std::string prompt, std::string history_file, Complete complete)
    : impl_(std::make_unique<Impl>(std::move(prompt), std::move(history_file), std::move(complete))) {}

LineEditor::~LineEditor() = default;

std::optional<std::string> LineEditor::Read() { return impl_->Read(); }

}  // namespace henge::cli
