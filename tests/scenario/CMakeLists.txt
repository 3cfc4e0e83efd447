# Whole clusters in the simulator: clean seeds, and planted bugs that the checkers must find.
file(GLOB SCENARIO_SOURCES CONFIGURE_DEPENDS *_test.cc */*_test.cc)
henge_test(scenario_test SOURCES ${SCENARIO_SOURCES} DEPS henge_sim_search henge_sim_sites henge_gossip_sim Henge::allocator LABELS sim TIMEOUT 240
  SWEEPS PlantedBugTest.I20* PlantedBugTest.I9Strict* PlantedBugTest.I12Syncs* PlantedBugTest.P28Records*
         SeedsTest.CorrectClusters* RefusalTest.I23NoRequest* StateScenarioTest.P31ChangesUnderFaults*
         HintMarksTest.P17AFullStore* EntropyScenarioTest.ConvergesAfterFaults* MovesTest.RandomRuns*
         CrashStepsTest.I7APowerLoss* HintsTest.H17H20* UpdateScenarioTest.EachAcknowledged*
         LinearizableSeedsTest.* Rules/LinearizablePlantedTest.* TypedSeedsTest.* Rules/TypedPlantedTest.*
         CacheSeedsTest.* RangeSeedsTest.* Gossip.SevenDays* GossipNodeTest.I17_TheSweep* GossipNodeTest.H39_APartitionOfHalf*
         LwwScenarioTest.H45* EntropyScenarioTest.ALeafThatMisses* UpdateScenarioTest.I10SharedLeases*
         ReplaceSeedsTest.* MessageSeedsTest.* ShopSeedsTest.* Rules/ShopPlantedTest.* SiteOrdersTest.*
         PlantedBugTest.I7ReapingWithout* HintsTest.H17Unsynced* HintMarksTest.P18MarksOutlive* SeedsTest.TwoRuns*
    Many/SiteSeedsTest.* Many/StorySeedsTest.* Rules/SitePlantedTest.* SitesTest.*TenMinutes* ReplicaChangeScenario.AllKinds*)
