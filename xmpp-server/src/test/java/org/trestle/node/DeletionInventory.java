package org.trestle.node;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Everything that deletes stored data, with the tests that show how far each deletion reaches. */
final class DeletionInventory {
    /** The test that stands for a line in {@link DeletionScopeTest#PROBES}. */
    static final String PROBE = "probe";

    /**
     * @param subjects commands or routes, separated by commas
     * @param tests {@link #PROBE}, test methods as {@code Class#method}, or console dialogues, separated by spaces
     */
    record Proof(String subjects, String tests) {
        List<String> names() {
            return subjects.isEmpty() ? List.of() : List.of(subjects.split(", "));
        }
    }

    /** @param label the row's first cell, or null for the list of its commands */
    record Row(@Nullable String label, String deletes, String limit, List<Proof> proofs) {}

    static final List<Row> COMMANDS = List.of(
            new Row(
                    null,
                    "The account with its archive, profile, contacts and rights, its own spaces, and the spam reports that it has sent",
                    "[Rooms, shared nodes and spaces, others' copies, and files that those may link](accounts.md#deleted-accounts) stay.",
                    List.of(
                            new Proof(
                                    "xmpp user del",
                                    "probe DeletedAccountsTest#aRoomWithoutOwnersStaysPersistent DeletedAccountsTest#archivesAndKeyedRecordsAreDeletedWithTheAccount DeletedAccountsTest#aSpaceThatADeletedAccountHasCreatedStaysOnlyIfItHasOtherMembers PubSubServiceTest#aNodeWithASecondOwnerOutlivesItsCreator"))),
            new Row(
                    null,
                    "With `--delete-data`, the accounts whose entries have new IDs, as above",
                    "Without it, they are suspended.",
                    List.of(
                            new Proof(
                                    "xmpp ldap sync",
                                    "LdapSyncTest#anEntryThatIsAddedAgainKeepsItsDataUntilTheOperatorDecides LdapSyncTest#aRebuiltDirectoryDeletesNothingUntilTheOperatorDecides"))),
            new Row(
                    null,
                    "The named room, archive, node, files or records",
                    "Each shows the loss and needs `--force`, except for one file's link. An erasure keeps offline messages.",
                    List.of(
                            new Proof(
                                    "xmpp room destroy, xmpp store erase",
                                    "probe StoreAdministrationTest#anErasureKeepsAndCountsTheMessagesThatWait"),
                            new Proof("xmpp pubsub del", "pubsub.txt PubSubServiceTest#anOperatorListsAndDeletesNodes"),
                            new Proof("xmpp upload del", "upload.txt"),
                            new Proof(
                                    "call history erase",
                                    "CallHistoryTest#aPersonIsErasedFromRecordsAndWaitingEvents"))),
            new Row(
                    null,
                    "With `--persistent off`, the room once it is empty",
                    "It refuses a room with archived messages.",
                    List.of(new Proof("xmpp room set", "probe"))),
            new Row(
                    null,
                    "What exceeds a lower limit",
                    "They show the loss, and need `--force`.",
                    List.of(
                            new Proof(
                                    "xmpp store limits",
                                    "StoreRepairTest#lowerLimitsShowWhatTheyWouldDelete DeletionScopeTest#aShorterRetentionOfMessagesNamesTheFilesThatItWouldDelete"),
                            new Proof(
                                    "xmpp upload limits",
                                    "UploadReplicationTest#aShorterRetentionNeedsForceIfItDeletesFiles"),
                            new Proof("call history retention", "call-history.txt"),
                            new Proof(
                                    "backup schedule set",
                                    "BackupScheduleTest#returningToADestinationWithMoreBackupsNeedsForce"))),
            new Row(
                    null,
                    "What only that database, bucket, copy or queue has",
                    "They show the loss, and need `--force`.",
                    List.of(
                            new Proof("xmpp store postgres enable, xmpp store postgres disable", "postgres.txt"),
                            new Proof(
                                    "xmpp upload s3 enable, xmpp upload s3 remove",
                                    "UploadReplicationTest#commandsThatWouldLoseFilesInTheBucketNeedForce"),
                            new Proof("xmpp store rebuild", "StoreRepairTest#acceptingALossShowsItsAmount"),
                            new Proof("call webhook del", "call-history.txt"))),
            new Row(
                    null,
                    "What the backup lacks",
                    "They show the loss, and need `--force`. A rollback first saves the present state.",
                    List.of(
                            new Proof(
                                    "backup rollback",
                                    "BackupProceduresTest#aRollbackGivesAReusedNameItsOwnData BackupProceduresTest#aRollbackKeepsTheLimitsIfThoseOfTheBackupWouldDeleteData"),
                            new Proof(
                                    "backup restore",
                                    "BackupProceduresTest#anInterruptedRestoreContinuesWithoutForce"))),
            new Row(
                    null,
                    "What only this node, or the removed one, has",
                    "They show the loss, and need `--drop-data` or `--force`.",
                    List.of(
                            new Proof("xmpp cluster join", "JoinDataLossCheckTest#findsRowsThatOnlyThisNodeHas"),
                            new Proof(
                                    "xmpp cluster remove, xmpp cluster disable",
                                    "UploadReplicationTest#aMemberWithTheOnlyCopyCannotBeRemovedUntilAnotherHasOne MembershipPolicyTest#aNodeWithoutAQuorumLeavesOnlyByForce"))),
            new Row(
                    null,
                    "The changes of the other history",
                    "Its nodes [set their data aside](../how-to/sites.md#bring-the-lost-site-back).",
                    List.of(
                            new Proof(
                                    "xmpp cluster keep-history",
                                    "MachineRecoveryIT#theRestoredMajorityKeepsItsHistoryAndTheOtherNodeSetsItsFilesAside"),
                            new Proof(
                                    "xmpp cluster fence",
                                    "SurvivorIT#onlyAForcedOrderFencesAServingClusterAndTheFenceCanBeLifted"),
                            new Proof(
                                    "site takeover, site rejoin",
                                    "TakeoverIT#theMinorityTakesOverFromItsNewestLogAndTheMajorityRejoins"))),
            new Row(
                    null,
                    "All call bridges",
                    "It names the components, and needs `--force` for them. Users and domains stay.",
                    List.of(new Proof("xmpp reset", "probe"))),
            new Row(
                    null,
                    "It, and the rights and subscriptions that it had or gave",
                    "Accounts and rooms stay.",
                    List.of(new Proof("xmpp callbridge del, xmpp component del, xmpp group del", "probe"))),
            new Row(
                    null,
                    "The settings of rooms that only a pool's record protects",
                    "They name the rooms, and need `--force`.",
                    List.of(new Proof("xmpp callbridge pool, xmpp callbridge retire-standby", "pool.txt"))),
            new Row(
                    null,
                    "What has expired by the new time",
                    "Nothing expires by an unconfirmed jump.",
                    List.of(new Proof("xmpp clock confirm", "ClockIT#aJumpDeletesNothingUntilItIsConfirmed"))),
            new Row(
                    null,
                    "Credentials and memberships",
                    "Messages, files and rooms stay.",
                    List.of(
                            new Proof("xmpp user end-access, xmpp user revoke", "probe"),
                            new Proof("xmpp oidc link, xmpp oidc unlink", "oidc.txt"),
                            new Proof(
                                    "xmpp oidc revoke",
                                    "RevocationTest#revokingADevicePasswordEndsOnlyWhatWasDerivedFromIt"),
                            new Proof("xmpp cluster secrets replace", "cluster-secrets.txt"))),
            new Row(
                    "The other commands with `del`, `remove`, `revoke`, `retire`, `withdraw`, `close`, `unpublish` or `forget`, and those that turn a setting off",
                    "The named entry, with its secrets",
                    "The accounts and rooms of a domain or a service stay.",
                    List.of(
                            new Proof(
                                    "xmpp multi_domain del, xmpp muc del, xmpp jitsi disable, xmpp motd del, xmpp admin del, xmpp group member del, xmpp group room del, xmpp reach close, xmpp invite revoke, xmpp contact del, xmpp federation remove, xmpp callbridge withdraw, xmpp component withdraw, user del, user ssh disable, space del, turn credentials del",
                                    "probe"),
                            new Proof("xmpp spam del", "spam.txt"),
                            new Proof("xmpp ldap del", "ldap.txt"),
                            new Proof("xmpp oidc del", "oidc.txt"),
                            new Proof("xmpp jitsi tokens disable, xmpp jitsi files disable", "jitsi.txt"),
                            new Proof("xmpp federation ca remove", "federation.txt"),
                            new Proof("user key del", "ssh.txt"),
                            new Proof("space branding del", "spaces.txt"),
                            new Proof("turn credentials retire, turn delete public-ip", "turn.txt"),
                            new Proof(
                                    "turn credentials revoke",
                                    "ReplicatedTurnCredentialStoreTest#aRevokedUserIsRefusedUntilNewCredentials"),
                            new Proof("dns del forwardzone, dns del rr", "dns.txt"),
                            new Proof("syslog server del", "syslog.txt"),
                            new Proof("edge remove, edge unpublish", "edge.txt"),
                            new Proof("site forget", "sites.txt"),
                            new Proof("xmpp cluster forget-address", "floating.txt"),
                            new Proof("backup schedule off", "backup.txt"),
                            new Proof("xmpp room defaults reset", "room-admin.txt"))),
            new Row(
                    null,
                    "With `--prune` or `--prune-managed`, [settings that the file lacks](settings.md#deletion)",
                    "Accounts and rooms stay, and it never passes `--force`.",
                    List.of(
                            new Proof(
                                    "settings apply",
                                    "SettingsFileTest#onlyTheSectionsOfTheFileArePrunedAndOnlyOnRequest SettingsAccessTest#exactlyWhatTheFileManagedIsRemoved"))));

    static final List<Row> REQUESTS = List.of(
            new Row(
                    "`DELETE` in `/api/v1`",
                    "The named space, access method, membership or TURN server",
                    "The records of calls stay.",
                    List.of(
                            new Proof(
                                    "/api/v1/coSpaces/{id}",
                                    "ApiV1SpacesTest#createsChangesAndDeletesASpace CallHistoryTest#theRecordOfADeletedSpaceKeepsItsNameAndTag"),
                            new Proof(
                                    "/api/v1/coSpaces/{id}/accessMethods/{childId}, /api/v1/coSpaces/{id}/coSpaceUsers/{childId}",
                                    "ApiV1SpacesTest#managesAccessMethodsAndMembers SpaceAccessTest#anAccessMethodHasItsOwnCredentialsAndItsDeletionEndsOnlyItsAdmissions"),
                            new Proof(
                                    "/api/v1/turnServers/{id}", "ApiV1Test#externalServersAreOfferedBesideOwnRelays"))),
            new Row(
                    "A user unregisters (XEP-0077), or an administrator deletes one (XEP-0133)",
                    "As `xmpp user del`",
                    "As there",
                    List.of(
                            new Proof(
                                    "",
                                    "RegisterTest#removingAnAccountIsAnsweredAndEndsAllItsSessions AdminTest#deletesSeveralWithTheirSessions"))),
            new Row(
                    "An owner destroys a room, or the last occupant leaves a temporary one",
                    "The room with its archive",
                    "Persistent rooms stay when they are empty.",
                    List.of(
                            new Proof(
                                    "",
                                    "RoomsTest#emptyRoomIsDeletedUnlessPersistent RoomCleanupTest#anOwnerDestroysARoomThatDoesNotFitIntoOneCommand"))),
            new Row(
                    "A user runs the command \"Delete My Files\"",
                    "The selected files",
                    "Others' files are refused.",
                    List.of(new Proof("", "UploadQuotaTest#aUserListsAndDeletesOnlyTheirOwnFiles"))),
            new Row(
                    "A moderator retracts a message",
                    "Its content",
                    "Others are refused.",
                    List.of(
                            new Proof(
                                    "",
                                    "RoomModerationTest#retractionIsBroadcastAndDeletesTheContent RoomModerationTest#onlyModeratorsRetractAndOnlyOccupantMessages"))),
            new Row(
                    "Publish-subscribe: `retract`, `purge`, `delete`, or a publication to a full node",
                    "The named items or node, or the oldest item",
                    "Only an owner deletes others' items on request.",
                    List.of(
                            new Proof(
                                    "",
                                    "PubSubServiceTest#affiliationsDecideWhoPublishesAndRetracts PepTest#keepsItemsInOrderAndEvictsTheOldest"))),
            new Row(
                    "A user removes a contact",
                    "That item, and both subscriptions",
                    "The contact's own item stays.",
                    List.of(new Proof("", "PresenceSubscriptionsTest#removingAContactCancelsBothSubscriptions"))),
            new Row(
                    "A client confirms offline messages, or reads them in its archive",
                    "Their offline copies",
                    "A copy stays if the archive lacks it.",
                    List.of(
                            new Proof(
                                    "",
                                    "OfflineOverflowTest#aClientThatVanishesWithoutConfirmingGetsThemAgain AccountArchiveTest#offlineCopiesOfMessagesThatHaveLeftTheArchiveAreDelivered"))));

    static final List<Row> TASKS = List.of(
            new Row(
                    "The store",
                    "Messages beyond the retention (none by default), and the oldest ones of an archive above 1 GiB",
                    "A full store refuses additions.",
                    List.of(
                            new Proof(
                                    "",
                                    "StoreLimitsTest#retentionDeletesOldRecordsOnAllNodes StoreLimitsTest#aFullStoreRefusesAdditionsAndDeletesNothing"))),
            new Row(
                    "Uploads",
                    "Files [whose last link was deleted](../explanation/storage.md#when-a-file-ends), files beyond the retention of messages or their own, and content without a record",
                    "Files that their uploaders have never visibly linked stay, as do another cluster's objects in a bucket.",
                    List.of(
                            new Proof(
                                    "",
                                    "UploadReplicationTest#filesFollowTheRetentionOfMessagesUnlessTheyHaveTheirOwn UploadReplicationTest#orphansAreRemovedOnlyAfterTheGracePeriod UploadReplicationTest#theBucketKeepsTheObjectsOfAnotherCluster LinkTrackerTest#aFileLastsUntilTheLastArchiveLosesIt LinkTrackerTest#nobodyEndsTheFileOfAnotherByLinkingIt"))),
            new Row(
                    "Expiry",
                    "Guests, device passwords and links at their ends; records of calls after 30 days",
                    "An unconfirmed jump of the clock deletes nothing.",
                    List.of(
                            new Proof(
                                    "",
                                    "ExpiringAccountsTest#deletesOnlyTheExpiredGuestsData DevicePasswordsTest#anExpiredPasswordIsRefusedAndDeleted CallHistoryTest#recordsAreDeletedAfterTheRetention ClockIT#aJumpDeletesNothingUntilItIsConfirmed"))),
            new Row(
                    "Rooms",
                    "Rooms of anonymous users, and under memory pressure the history that is sent on joining",
                    "Accounts' persistent rooms and their archives stay.",
                    List.of(new Proof(
                            "",
                            "RoomCleanupTest#persistentRoomsOfAnonymousVisitorsAreRemovedAndThoseOfAccountsAreKept"))),
            new Row(
                    "Limits on push registrations and spam reports",
                    "A registration that its service keeps rejecting; a reporter's oldest reports",
                    "An outage removes no registration.",
                    List.of(
                            new Proof(
                                    "",
                                    "PushNotificationsTest#aRegistrationIsRemovedAfterSixteenRejectionsButNotForAnOutage SpamReportStoreTest#aFloodDisplacesOnlyTheReportsOfThoseWhoHaveTheMost"))),
            new Row(
                    "Scheduled backups",
                    "The oldest ones of their own series",
                    "The latest complete one stays.",
                    List.of(
                            new Proof(
                                    "",
                                    "BackupScheduleTest#incompleteBackupsRaiseTheAlarmAndDoNotDisplaceTheCompleteOne BackupScheduleTest#noBackupIsDeletedDuringAnUnfinishedRollback"))),
            new Row(
                    "The repair of a store",
                    "A damaged copy once it is replaced, and a former cluster's store after seven days",
                    "The only copy stays until the operator accepts the loss.",
                    List.of(new Proof("", "StoreFailureTest#theOnlyCopyIsKeptUntilTheOperatorAcceptsTheLoss"))));

    /** The commands and routes that add something, replace the named value or act on running things, and delete nothing stored. */
    static final String WITHOUT_DELETION = """
            api paging, backup schedule run, backup snapshot, bridge init, call end, call history export, call lock, call unlock,
            call webhook set, call webhook test, connector init, dns add forwardzone, dns add rr, dns flush, edge add, edge drain,
            edge publish, edge undrain, node drain, node restart, node restart-slot release, node restart-slot take, node undrain,
            pki acme renew, pki csr, pki selfsigned, pki unlock, probe report, probe ticket, settings diff, site drain, site prefer,
            site redundancy, site resume, site undrain, space add, space branding set, space policy set, space set, space show,
            support bundle, syslog disable, syslog enable, syslog server add, turn certs, turn credentials, turn credentials add,
            turn credentials issue, turn credentials lifetime, turn credentials rotate, turn disable, turn drain, turn enable,
            turn high_capacity_mode, turn listen, turn name, turn public-ip, turn realm, turn restart, turn short_term_credentials,
            turn short_term_credentials_mode, turn tls, user add, user key add, user passwd, user role, user ssh enable, xmpp admin add,
            xmpp alarms test, xmpp anonymous disable, xmpp anonymous enable, xmpp archive off, xmpp archive on, xmpp callbridge add,
            xmpp callbridge add-secret, xmpp callbridge drain, xmpp callbridge grace, xmpp callbridge grant, xmpp callbridge handover,
            xmpp callbridge retire-secret, xmpp callbridge rotate-secret, xmpp callbridge set-secret, xmpp callbridge switch,
            xmpp callbridge undrain, xmpp certs, xmpp clock repair, xmpp cluster ca rotate, xmpp cluster enable, xmpp cluster form,
            xmpp cluster initialize, xmpp cluster invite, xmpp cluster relocate, xmpp cluster trust, xmpp cluster unfence, xmpp component add,
            xmpp component convert, xmpp component federation, xmpp component grant, xmpp component retire-secret,
            xmpp component rotate-secret, xmpp component set-secret, xmpp contact set, xmpp disable, xmpp domain, xmpp drain, xmpp enable,
            xmpp export, xmpp federation allow, xmpp federation ca add, xmpp federation deny, xmpp federation limit, xmpp federation mode,
            xmpp federation networks, xmpp federation outbound, xmpp group add, xmpp group member add, xmpp group room add, xmpp group set,
            xmpp import, xmpp invite add, xmpp invite policy set, xmpp jitsi configure, xmpp jitsi enable, xmpp jitsi files enable,
            xmpp jitsi jibri enable, xmpp jitsi jigasi enable, xmpp jitsi tokens enable, xmpp ldap set, xmpp ldap test, xmpp listen,
            xmpp max_sessions, xmpp motd add, xmpp muc add, xmpp multi_domain add, xmpp oidc set, xmpp oidc sync, xmpp oidc test,
            xmpp push content disable, xmpp push content enable, xmpp reach open, xmpp registration disable, xmpp registration enable,
            xmpp resource_conflict, xmpp restart, xmpp room affiliate, xmpp room create, xmpp room creators allow, xmpp room defaults set,
            xmpp room max_occupants, xmpp room max_persistent, xmpp room send, xmpp room show, xmpp socks address, xmpp socks disable,
            xmpp socks enable, xmpp spam show, xmpp spam strangers allow, xmpp store verify, xmpp trace, xmpp upload disable,
            xmpp upload enable, xmpp upload list, xmpp upload s3 disable, xmpp upload url, xmpp user add, xmpp user disable,
            xmpp user disconnect, xmpp user enable, xmpp user import, xmpp user import-contacts, xmpp user import-passwords,
            xmpp user passwd, xmpp user reset,
            /api/v1/calls/{id}, /api/v1/callLegs/{id}, /api/v1/participants/{id}
            """;

    private DeletionInventory() {}

    static List<Proof> proofs() {
        return Stream.of(COMMANDS, REQUESTS, TASKS)
                .flatMap(List::stream)
                .flatMap(row -> row.proofs().stream())
                .toList();
    }
}
