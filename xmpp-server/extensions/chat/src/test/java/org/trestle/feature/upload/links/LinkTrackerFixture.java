package org.trestle.feature.upload.links;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.replica.ReplicatedStore;
import org.trestle.store.replica.StoreCluster;
import org.trestle.xmpp.archive.ArchivePayload;

/** A real store with a {@link LinkTracker} that runs only when the test lets time pass. */
abstract class LinkTrackerFixture {
    static final String ALICE = "alice@example.com";
    static final String BOB = "bob@example.com";
    static final ArchiveIdentifier ROOM =
            new ArchiveIdentifier("team@rooms.example.com", RoomArchive.NAME_PREFIX + "1");

    StoreCluster cluster;
    ReplicatedStore store;
    Tables tables;
    UploadStore uploads;
    LinkTracker tracker;
    boolean isRestoring;
    private int count;

    @BeforeEach
    void startCluster(@TempDir Path directory) throws Exception {
        cluster = new StoreCluster(directory, 1);
        store = cluster.node(0).store;
        tables = cluster.node(0).tables;
        uploads = new UploadStore(tables);
        startTracker();
    }

    /** Starts a tracker that has seen none of the earlier operations, as after a restart or an upgrade. */
    void startTracker() {
        if (tracker != null) {
            tracker.close();
        }
        tracker = new LinkTracker(
                cluster.node(0).cluster, store, uploads, () -> isRestoring, cluster, new SimpleMeterRegistry());
    }

    @AfterEach
    void stopCluster() throws Exception {
        tracker.close();
        cluster.close();
    }

    static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
    }

    /** Returns the link of a new file. */
    String upload(String account) {
        UploadRecord upload = new UploadRecord(
                account,
                "%032x".formatted(++count),
                "a.jpg",
                "image/jpeg",
                1,
                cluster.now(),
                new UploadRecord.Stored("blob", "", List.of(), false),
                Change.ABSENT);
        await(uploads.save(upload));
        return "https://example.com" + upload.path();
    }

    UploadRecord file(String link) {
        return uploads.get(UploadLinks.in(link.getBytes(UTF_8)).iterator().next());
    }

    static byte[] body(String text) {
        return ("<body>" + text + "</body>").getBytes(UTF_8);
    }

    void chat(String from, String to, byte[] content) {
        Message message =
                new Message(Message.Type.CHAT, Jid.of(to), Jid.of(from + "/phone"), "1", null, Payload.of(content));
        await(store.write()
                .append(
                        List.of(
                                new ArchiveEntry(ArchiveIdentifier.messagesOf(from), to),
                                new ArchiveEntry(ArchiveIdentifier.messagesOf(to), from)),
                        ArchivePayload.encode(message))
                .commit());
    }

    static byte[] roomRecord(String sender, byte[] content) {
        return new HistoryEntry(
                        new RoomEvent.GroupMessage("nick", "", "", "1", "", content, 0), sender + "/phone", false, null)
                .encodeRecord();
    }

    /** Returns the message's ID in the archive of the room. */
    String say(String sender, byte[] content) {
        String id = "message" + ++count;
        await(store.write()
                .importRecord(new ArchiveEntry(ROOM, ""), id, Long.MAX_VALUE, roomRecord(sender, content))
                .commit());
        return id;
    }

    void retract(String id) {
        await(store.write().replace(ROOM, id, roomRecord(ALICE, new byte[0])).commit());
    }

    void erase(String account) {
        erase(ArchiveIdentifier.messagesOf(account));
    }

    void erase(ArchiveIdentifier archive) {
        await(store.write().trim(archive, Long.MAX_VALUE).commit());
    }

    void track() throws Exception {
        for (int steps = 0; tracker.step(); steps++) {
            assertTrue(steps < 10_000, "the tracker never finishes");
        }
    }

    void pass(Duration time) throws Exception {
        track();
        cluster.advance(time);
        track();
    }

    void assertKept(String link) throws Exception {
        for (int i = 0; i < 3; i++) {
            pass(UnlinkedFileDeleter.DELIVERY_PERIOD);
        }
        assertNotNull(file(link));
    }

    void assertDeletedAfter(Duration time, String link) throws Exception {
        pass(time.minusSeconds(1));
        assertNotNull(file(link), "it was deleted too early");
        pass(Duration.ofSeconds(1));
        assertNull(file(link));
    }
}
