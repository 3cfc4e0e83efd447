# Backups: the manifests and their judgement, the files, and a model of taking and restoring.
file(GLOB BACKUP_TESTS CONFIGURE_DEPENDS *_test.cc)
henge_test(backup_test SOURCES ${BACKUP_TESTS} backup_model.cc DEPS henge_storage henge_replica_model henge_real LABELS threads)
