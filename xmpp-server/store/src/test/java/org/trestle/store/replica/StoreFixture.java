package org.trestle.store.replica;

import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.bytes;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreConformance;

/** A {@link StoreCluster} in a temporary directory, with helpers that write and read one conversation. */
public abstract class StoreFixture {
    protected static final ArchiveIdentifier ALICE = ArchiveIdentifier.messagesOf("alice@example.org");
    protected static final ArchiveIdentifier BOB = ArchiveIdentifier.messagesOf("bob@example.org");

    @TempDir
    protected Path directory;

    protected StoreCluster cluster;

    protected void start(int size) throws Exception {
        cluster = new StoreCluster(directory, size);
    }

    @AfterEach
    void stopCluster() throws Exception {
        cluster.close();
    }

    protected ReplicatedStore store(int node) {
        return cluster.node(node).store;
    }

    protected void chat(String... texts) throws Exception {
        for (String text : texts) {
            await(store(0).write()
                    .append(
                            List.of(new ArchiveEntry(ALICE, BOB.owner()), new ArchiveEntry(BOB, ALICE.owner())),
                            bytes(text))
                    .commit());
        }
    }

    protected List<String> texts(int node, ArchiveIdentifier archive) throws Exception {
        return StoreConformance.texts(
                await(store(node).query(ArchiveQuery.of(archive).max(1_000).build())));
    }

    protected StoreHealth.State state(int node) throws Exception {
        await(cluster.node(node).feed.drained());
        return store(node).health().state();
    }

    protected void awaitComplete(int node) throws Exception {
        cluster.runUntil(() -> state(node) == StoreHealth.State.COMPLETE);
    }

    protected SalvageResult acceptLoss(int node) throws Exception {
        await(store(node).salvage());
        return await(store(node).acceptLoss());
    }

    /** Returns whether any of a node's files contains the text. */
    protected boolean filesContain(int node, String text) throws IOException {
        try (Stream<Path> files = Files.list(cluster.node(node).files)) {
            for (Path file : files.toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Stops a node, overwrites a text in its file, and starts it without its log. */
    protected void corrupt(int node, String text) throws Exception {
        StoreCluster.Member member = cluster.node(node);
        member.stop();
        String content = Files.readString(member.file(), StandardCharsets.ISO_8859_1);
        Files.writeString(member.file(), content.replace(text, "#".repeat(text.length())), StandardCharsets.ISO_8859_1);
        member.startFromSnapshotOf(member);
    }
}
