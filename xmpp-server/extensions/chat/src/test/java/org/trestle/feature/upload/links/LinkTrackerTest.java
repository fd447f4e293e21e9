package org.trestle.feature.upload.links;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.upload.links.UnlinkedFileDeleter.DELIVERY_PERIOD;
import static org.trestle.feature.upload.links.UnlinkedFileDeleter.GRACE_PERIOD;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.feature.upload.catalog.DeletedAccountUploads;
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.Store;
import org.trestle.store.replica.StoreLimits;

/** A file ends with the last stored record that links it, and never earlier. */
@Tag("slow")
@Tag("selection")
final class LinkTrackerTest extends LinkTrackerFixture {
    private long indexRecords() {
        return await(store.read(KeyValueQuery.prefix(Store.LINK_INDEX_OWNER, "")))
                .records()
                .size();
    }

    private void deleteAccount(String account) {
        await(store.write().deleteOwner(account).commit());
        await(new DeletedAccountUploads(tables).clean(List.of(account), name -> true));
        cluster.advance(Duration.ofSeconds(1));
    }

    @Test
    void aMessageThatIsRetractedBeforeItIsIndexedEndsItsFile() throws Exception {
        String link = upload(ALICE);
        String other = upload(ALICE);
        say(ALICE, body(other));
        retract(say(ALICE, ("<x xmlns='jabber:x:oob'><url>" + link + "</url></x>").getBytes(UTF_8)));

        assertDeletedAfter(GRACE_PERIOD, link);
        assertKept(other);
    }

    @Test
    void aFileLastsUntilTheLastArchiveLosesIt() throws Exception {
        String link = upload(ALICE);
        chat(ALICE, BOB, body(link));
        say(BOB, body("look at " + link));

        erase(ALICE);
        assertKept(link);
        erase(BOB);
        assertKept(link);
        erase(ROOM);
        assertDeletedAfter(GRACE_PERIOD, link);
        assertEquals(0, indexRecords());
    }

    @Test
    void aMessageThatIsSentAgainInTimeKeepsItsFile() throws Exception {
        String link = upload(ALICE);
        retract(say(ALICE, body(link)));
        pass(GRACE_PERIOD.minusSeconds(1));
        say(ALICE, body(link));

        assertKept(link);
    }

    @Test
    void nobodyEndsTheFileOfAnotherByLinkingIt() throws Exception {
        String link = upload(ALICE);
        chat(ALICE, BOB, "<encrypted xmlns='eu.siacs.conversations.axolotl'/>".getBytes(UTF_8));
        say(BOB, body(link));
        say(ALICE, body("&gt; " + link + "\nwhat is this?"));
        say(ALICE, ("<received xmlns='urn:xmpp:receipts' id='" + link + "'/>").getBytes(UTF_8));
        track();

        erase(ROOM);
        assertKept(link);
    }

    @Test
    void aGatewayEndsItsFilesFromAnyOfItsAddresses() throws Exception {
        String link = upload("sms.example.com");
        retract(say("123@sms.example.com", body(link)));

        assertDeletedAfter(GRACE_PERIOD, link);
    }

    @Test
    void anOfflineMessageKeepsItsFileUntilWellAfterTheDelivery() throws Exception {
        String link = upload(ALICE);
        retract(say(ALICE, body(link)));
        await(tables.commit(
                Change.of().put("of-account.offline", BOB + "/1", body(link)).build()));
        assertKept(link);

        await(tables.commit(Change.of().delete("of-account.offline", BOB + "/1").build()));
        pass(DELIVERY_PERIOD);
        assertDeletedAfter(DELIVERY_PERIOD, link);
    }

    @Test
    void anOfflineMessageOnDiskDoesTheSame() throws Exception {
        String link = upload(ALICE);
        ArchiveIdentifier waiting = new ArchiveIdentifier(BOB, ArchiveIdentifier.OFFLINE);
        retract(say(ALICE, body(link)));
        await(store.write()
                .importRecord(new ArchiveEntry(waiting, ALICE), "1", Long.MAX_VALUE, body(link))
                .commit());
        assertKept(link);

        await(store.write().remove(waiting, "1").commit());
        assertDeletedAfter(DELIVERY_PERIOD, link);
    }

    @Test
    void aPublishedItemKeepsItsFileUntilItIsOverwritten() throws Exception {
        String link = upload(ALICE);
        await(store.write().put(BOB, "avatar", body(link)).commit());
        retract(say(ALICE, body(link)));
        assertKept(link);

        await(store.write().put(BOB, "avatar", body("another")).commit());
        pass(DELIVERY_PERIOD);
        assertDeletedAfter(DELIVERY_PERIOD, link);
    }

    @Test
    void aDeletedAccountLeavesTheFilesThatOthersMayLink() throws Exception {
        String shared = upload(ALICE);
        String encrypted = upload(ALICE);
        String avatar = upload(ALICE);
        chat(ALICE, BOB, body(shared));
        await(store.write().put(ALICE, "avatar", body(avatar)).commit());

        deleteAccount(ALICE);
        assertEquals(0, uploads.totals(ALICE).files());
        assertDeletedAfter(GRACE_PERIOD, avatar);
        assertKept(shared);

        retract(say(ALICE, body(encrypted)));
        erase(BOB);
        assertDeletedAfter(GRACE_PERIOD, shared);
        assertKept(encrypted);
    }

    @Test
    void aTrimAffectsOnlyTheOldestLinks() throws Exception {
        String old = upload(ALICE);
        String recent = upload(ALICE);
        say(ALICE, body(old));
        long through = cluster.now().toEpochMilli();
        pass(Duration.ofSeconds(1));
        say(ALICE, body(recent));

        await(store.write().trim(ROOM, through).commit());
        assertDeletedAfter(GRACE_PERIOD, old);
        assertKept(recent);
    }

    @Test
    void aFileExpiresWithItsLatestMessageAndNotWhileItIsPublished() throws Exception {
        UploadPolicy policy = UploadPolicy.DEFAULT.under(new StoreLimits(30, 1, 1, 1, 1));
        String link = upload(ALICE);
        pass(Duration.ofDays(20));
        say(BOB, body(link));
        track();
        Instant end = cluster.now().plus(Duration.ofDays(30));
        assertEquals(end, file(link).expiry(policy));

        await(store.write().put(ALICE, "avatar", body(link)).commit());
        pass(Duration.ofHours(2));
        assertTrue(file(link).expiry(policy).isAfter(end.plus(Duration.ofDays(1000))));

        await(store.write().put(ALICE, "avatar", body("another")).commit());
        pass(Duration.ofHours(2));
        assertEquals(end, file(link).expiry(policy));
    }

    @Test
    void messagesFromBeforeTheTrackerAreIndexed() throws Exception {
        String link = upload(ALICE);
        String id = say(ALICE, body(link));
        chat(BOB, "carol@example.com", body(link));
        startTracker();
        track();

        retract(id);
        erase(BOB);
        assertKept(link);
        erase("carol@example.com");
        startTracker();
        assertDeletedAfter(GRACE_PERIOD, link);
    }

    @Test
    void theStoreSuppliesWhatAFullJournalHasDropped() throws Exception {
        String link = upload(ALICE);
        String id = say(ALICE, body(link));
        track();
        chat(BOB, "carol@example.com", body(link));
        for (int i = 0; i < 12; i++) {
            say(BOB, body("https://example.com/upload/" + "f".repeat(200_000)));
        }

        retract(id);
        assertKept(link);
    }

    @Test
    void nothingIsDeletedUntilARestoreHasLoadedItsLinks() throws Exception {
        String link = upload(ALICE);
        retract(say(ALICE, body(link)));
        track();
        isRestoring = true;
        assertKept(link);

        say(BOB, body(link));
        isRestoring = false;
        assertKept(link);
    }

    @Test
    void aRestoredFileKeepsTheLinksFromBeforeItsReturn() throws Exception {
        String link = upload(ALICE);
        upload(ALICE);
        UploadRecord saved = file(link);
        await(uploads.delete(List.of(saved)));
        chat(BOB, "carol@example.com", body(link));
        pass(Duration.ofMinutes(2));

        await(uploads.save(new UploadRecord(
                ALICE, saved.id(), "a.jpg", "image/jpeg", 1, saved.created(), saved.state(), Change.ABSENT)));
        await(LinkCursor.reset(tables));
        retract(say(ALICE, body(link)));
        assertKept(link);
    }

    @Test
    void theIndexIsNoProfileAndForgetsDeletedFiles() throws Exception {
        String link = upload(ALICE);
        chat(ALICE, BOB, body(link));
        track();
        assertEquals(4, indexRecords());
        assertEquals(0, await(store.totals(null)).keyedRecords());
        assertEquals(
                List.of(),
                await(store.locally(copy -> copy.completeEngine().exporter().profilesAfter(""), null)));

        await(uploads.delete(List.of(file(link))));
        pass(Duration.ofHours(1));
        assertEquals(0, indexRecords());
    }

    @Test
    void ordinaryMessagesCauseNoWrites() throws Exception {
        say(ALICE, body(upload(ALICE)));
        track();
        int entries = cluster.logLength();

        for (int i = 0; i < 10; i++) {
            chat(ALICE, BOB, body("hello"));
            track();
        }
        assertEquals(entries + 10, cluster.logLength());
    }

    @Test
    void anArchiveWithManyFilesIsErased() throws Exception {
        for (int i = 0; i < 60; i++) {
            say(
                    ALICE,
                    body(IntStream.range(0, 10).mapToObj(file -> upload(ALICE)).collect(Collectors.joining(" "))));
        }

        erase(ROOM);
        pass(GRACE_PERIOD);
        assertEquals(0, uploads.totals().files());
        assertEquals(0, indexRecords());
    }
}
