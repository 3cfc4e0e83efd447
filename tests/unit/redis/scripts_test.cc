#include "redis/lua/script_engine.h"
#include "redis/lua/script_text.h"
#include "tests/unit/redis/memory_keyspace.h"

namespace henge::scripts_test {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class RedisScripts : public CommandFixture {};

TEST_F(RedisScripts, ValuesAndErrors) {
  EXPECT_EQ(
      Words({"EVAL", "return {redis.call('set', KEYS[1], ARGV[1] + 1), redis.call('get', 'k'), 2.9, false, nil, 1}",
             "1", "k", "4"}),
      "*4 +OK $1 5 :2 $-1");
  const std::string script = "redis.call('incr', 'k')\nredis.call('rename', 'a', 'b')";
  EXPECT_EQ(Eval(script), "-ERR no such key script: " + ScriptSha1(script) + ", on @user_script:2.");
  Expect({{"GET k", "$1 6"}});
  EXPECT_THAT(Eval("#!lua flags=no-writes\nredis.call('del', 'k')"), StartsWith("-ERR Write commands are not allowed"));
  EXPECT_THAT(Eval("redis.call('eval', 'return 1', 0)"), StartsWith("-ERR This Redis command is not allowed"));
  EXPECT_THAT(Eval("local t = {} t[1] = t return t"), HasSubstr("*1 -ERR reached lua stack limit"));
  protocol_ = RespVersion::kThree;
  EXPECT_EQ(Eval("redis.setresp(3) return {true, {double = 0.5}, {map = {a = 1}}, {ok = 'a\\nb'}}"),
            "*4 #t ,0.5 %1 $1 a :1 +a b");
}

TEST_F(RedisScripts, Libraries) {
  EXPECT_EQ(Eval("return cjson.encode(cmsgpack.unpack(cmsgpack.pack(cjson.decode('[-129,{\"a\":0.1}]'))))"),
            "$16 [-129,{\"a\":0.1}]");
  EXPECT_EQ(Eval("return {struct.unpack('>hBc0', struct.pack('>hBc0', -2, 2, 'ab'))}"), "*3 :-2 $2 ab :6");
  EXPECT_EQ(Eval("return {('a=1, b=(2)'):gsub('(%a)=(%b())', '%2=%1')}"), "*2 $10 a=1, (2)=b :1");
  EXPECT_EQ(Eval("return bit.tohex(255, -2^31)"), "$8 000000FF");
}

TEST_F(RedisScripts, AreCheckedWithoutRunning) {
  EXPECT_EQ(ScriptSha1("abc"), "a9993e364706816aba3e25717850c26c9cd0d89d");
  EXPECT_FALSE(CheckScript("#!lua\nwhile true do end"));
  EXPECT_THAT(CheckScript("\nreturn +").value(),
              StartsWith("ERR Error compiling script (new function): user_script:2:"));
  EXPECT_THAT(CheckScript("\033Lua").value(), HasSubstr("bytecode"));
  EXPECT_THAT(CheckScript(std::string(kScriptBytesMax + 1, ' ')).value(), HasSubstr("256 KiB"));
}

TEST_F(RedisScripts, ReachNothingOutside) {
  for (const std::string name :
       {"os", "io", "debug", "package", "require", "dofile", "loadfile", "print", "getfenv", "setfenv", "newproxy"}) {
    EXPECT_THAT(Eval("return " + name), HasSubstr("nonexistent global variable"));
  }
  EXPECT_THAT(Eval("assert(loadstring(string.dump(function() end)))"), HasSubstr("bytecode"));
  EXPECT_THAT(Eval("assert(load(string.dump(function() end):gmatch('.')))"), HasSubstr("bytecode"));
}

TEST_F(RedisScripts, LeaveNothingToOthers) {
  for (const char* script :
       {"x = 1", "rawset(_G, 'x', 1)", "table.insert(math, 1)", "setmetatable(redis, nil)", "loadstring('x = 1')()",
        "getmetatable('').__index.len = 1", "select(2, pairs(cjson)).x = 1", "rawget(_G, '_G').x = 1",
        "coroutine.wrap(function() loadstring('x = 1')() end)()"}) {
    EXPECT_THAT(Eval(script), HasSubstr("Attempt to modify a readonly table")) << script;
  }
  EXPECT_EQ(
      Eval(
          "local open = 0 for _, t in pairs(_G) do if pcall(rawset, t, 1, 1) then open = open + 1 end end return open"),
      ":2")
      << "KEYS and ARGV";

  const std::string probe = "return {cjson.encode(1 / 3), tostring({}), math.random(1e9), #KEYS}";
  const std::string first = Eval(probe);
  EXPECT_THAT(first, StartsWith("*4 $16 0.33333333333333"));
  Eval("cjson.encode_number_precision(2) math.randomseed(1) KEYS[1] = 1 error('x')");
  keys_.seed = 1;
  EXPECT_EQ(Eval(probe), first);
  EXPECT_NE(Eval(probe), first);
}

TEST_F(RedisScripts, DeepRecursionIsAnError) {
  for (const char* script :
       {"local function f() return 1 + f() end f()", "local function f() ('a'):gsub('a', f) end f()",
        "local function f() coroutine.wrap(f)() end f()", "('a'):rep(1e5):find(('a?'):rep(1e5))",
        "cjson.decode(('['):rep(1e5))", "cjson.decode_max_depth(1e6)", "local t = {} t.t = t cjson.encode(t)",
        "cmsgpack.unpack(('\\145'):rep(1e5))", "assert(loadstring(('('):rep(1e5)))", "unpack({}, 0, 2^31 - 1)"}) {
    EXPECT_THAT(Eval(script), StartsWith("-ERR")) << script;
  }
}

TEST_F(RedisScripts, MemoryIsBounded) {
  for (const std::string body :
       {"while true do s = s .. s end", "s:rep(2^31)", "local all = {} for i = 1, 1e9 do all[i] = s .. i end",
        "cjson.encode({unpack(t, 1, 20)})", "cmsgpack.pack(t)", "redis.call('mset', unpack(t))",
        "cjson.decode('[' .. ('[],'):rep(6e5) .. '1]')"}) {
    EXPECT_THAT(
        Eval("local s, t = ('x'):rep(2^20), {} for i = 1, 100 do t[i] = s end pcall(function() " + body + " end)"),
        StartsWith("ABORT ERR the script needed more than 64 MiB"))
        << body;
    EXPECT_EQ(Eval("return 1"), ":1");
  }
  EXPECT_THAT(Eval("local t = ('x'):rep(1e5) for i = 1, 50 do t = {t, t} end return t"),
              StartsWith("ABORT ERR the reply"));
}

TEST_F(RedisScripts, ShareTheStepsOfTheirTransaction) {
  const CommandWords script{"EVAL", "for i = 1, 3e7 do end", "0"};
  EXPECT_EQ(Exec({script}), "*1 $-1");
  EXPECT_THAT(Exec({script, script}), HasSubstr("ran for too long"));
}

TEST_F(RedisScripts, PayForLargeValues) {
  Line("SETRANGE big 1000000 x");
  EXPECT_THAT(Eval("for i = 1, 5000 do redis.pcall('get', 'big') end"), HasSubstr("ran for too long"));
}

TEST_F(RedisScripts, TheClockEndsStepsThatAreSlow) {
  const std::string script = "local s = ('x'):rep(1e6) for i = 1, 500 do local less = s < s end";
  EXPECT_EQ(Eval(script), "$-1");
  clock_step_ = kScriptTimeMax / 20;
  EXPECT_THAT(Eval(script), HasSubstr("ran for too long"));
}

class RedisScriptEngine : public ::testing::Test, public ScriptHost {
 protected:
  bool Call(const CommandWords&, RespVersion, std::string*) override { return false; }
  std::optional<bool> Permits(std::string_view) override { return false; }
  uint64_t Random() override { return 0; }

  // Runs `script` with a small part of the work budget, and without a clock.
  absl::StatusOr<RespValue> Eval(const std::string& script) {
    WorkBudget budget;
    budget.Spend(kStepsMax - 1'000'000);
    return engine_.Run({script, script, {}, {}}, *this, budget);
  }

  ScriptEngine engine_{nullptr};
};

TEST_F(RedisScriptEngine, NoScriptEscapesItsSteps) {
  const std::string start =
      "local function spin() while true do end end local s, tree = ('a'):rep(1e5), {} "
      "for i = 1, 40 do tree = {tree, tree, tree, tree} end ";
  for (const char* script : {"spin()",
                             "while true do pcall(spin) end",
                             "pcall(spin) return 1",
                             "xpcall(spin, spin)",
                             "xpcall(error, spin)",
                             "while true do coroutine.resume(coroutine.create(spin)) end",
                             "local function f() pcall(f) pcall(f) end f()",
                             "load(math.random)",
                             "loadstring('return ' .. ('a or '):rep(1e4) .. 'a')",
                             "s:find('.-.-.-.-b')",
                             "s:gsub('%bab', '')",
                             "s:gsub('', s)",
                             "string.rep('', 2^31 - 1)",
                             "table.insert({}, -2^31, 1)",
                             "for i = 1, 99 do s:upper() end",
                             "for i = 1, 99 do redis.sha1hex(s) end",
                             "for i = 1, 99 do table.concat({s}) end",
                             "for i = 1, 99 do table.sort({s, s}) end",
                             "cjson.encode(tree)",
                             "cmsgpack.pack(tree)",
                             "return tree"}) {
    EXPECT_EQ(std::string(Eval(start + script).status().message()), kTooMuchWork) << script;
    EXPECT_EQ(Eval(start + "return 7").value().integer, 7);
  }
}

TEST_F(RedisScriptEngine, KeepsABoundedAmountOfScripts) {
  for (int i = 0; i < 100; ++i) {
    ASSERT_EQ(Eval("return #'" + std::string(200'000 + i, 'x') + "'").value().integer, 200'000 + i);
    ASSERT_LE(engine_.used_bytes(), kCompiledScriptBytesMax);
  }
}

}  // namespace henge::scripts_test
