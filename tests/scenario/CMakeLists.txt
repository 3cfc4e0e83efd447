# Whole clusters in the simulator: clean seeds, and planted bugs that the checkers must find.
file(GLOB SCENARIO_SOURCES CONFIGURE_DEPENDS *_test.cc gossip/*_test.cc typed/*_test.cc)
henge_test(scenario_test SOURCES ${SCENARIO_SOURCES} DEPS henge_sim_search henge_gossip_sim Henge::allocator LABELS sim TIMEOUT 240
  SWEEPS PlantedBugTest.I20* PlantedBugTest.I9Strict* PlantedBugTest.I12Syncs* PlantedBugTest.P28Records*
         SeedsTest.CorrectClusters* RefusalTest.I23NoRequest* StateScenarioTest.P31ChangesUnderFaults*
         HintMarksTest.P17AFullStore* EntropyScenarioTest.ConvergesAfterFaults* MovesTest.RandomRuns*
         CrashStepsTest.I7APowerLoss* HintsTest.H17H20* UpdateScenarioTest.EachAcknowledged*
         LinearizableSeedsTest.* Rules/LinearizablePlantedTest.* TypedSeedsTest.* Rules/TypedPlantedTest.*)
henge_test(cache_scenario_test SOURCES caches/caches_test.cc DEPS henge_sim_search Henge::allocator LABELS sim TIMEOUT 240
  SWEEPS CacheSeedsTest.*)
henge_test(entries_scenario_test SOURCES entries/whole_batches_test.cc DEPS henge_sim_search Henge::allocator LABELS sim
  TIMEOUT 240)
