package org.trestle.node.backup;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.TablesImage;
import org.trestle.node.console.Ages;
import org.trestle.node.console.Await;
import org.trestle.node.people.Everyone;
import org.trestle.node.pki.PkiException;
import org.trestle.node.settings.NodeState;
import org.trestle.node.shell.ConsoleException;

/** Makes backups: the tables of this node at one place in the log, and what each node that answers has for itself. */
public final class Snapshots {
    /** Asks a node for its own files; who answers it also knows how to go back to a backup. */
    private static final String FILES = "backup-files";

    private static final String NO_FILES = "";

    private final Cluster cluster;
    private final Everyone everyone;
    private final InstantSource clock;
    private final SecureRandom random = new SecureRandom();

    /**
     * Answers the other nodes, too.
     *
     * @param state what was set for this node
     * @param executor reads its files
     */
    public Snapshots(
            Cluster cluster,
            Everyone everyone,
            NodeFiles files,
            Supplier<NodeState> state,
            Executor executor,
            InstantSource clock) {
        this.cluster = cluster;
        this.everyone = everyone;
        this.clock = clock;
        everyone.answer(
                FILES,
                question -> question.equals(NO_FILES)
                        ? CompletableFuture.completedFuture(List.of())
                        : CompletableFuture.supplyAsync(() -> rows(files, state.get()), executor));
    }

    private static List<List<String>> rows(NodeFiles files, NodeState state) {
        try {
            List<List<String>> rows = new ArrayList<>();
            files.now(state)
                    .forEach((name, content) ->
                            rows.add(List.of(name, Base64.getEncoder().encodeToString(content))));
            return rows;
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        } catch (PkiException unreadable) {
            throw new IllegalStateException(unreadable);
        }
    }

    SecureRandom random() {
        return random;
    }

    Instant now() {
        return clock.instant();
    }

    /** The nodes that do not answer, or are of a version that does not know of backups. */
    List<String> unable() throws ConsoleException {
        return Await.done(everyone.ask(FILES, NO_FILES), Await.CHANGE).silent();
    }

    /** Writes all of it, and returns what it said of itself. */
    Summary write(OutputStream to, Seal seal) throws ConsoleException, IOException {
        TablesImage tables = cluster.tables().image();
        Contents contents = new Contents(
                clock.instant(),
                Versions.OWN,
                tables.index(),
                caution(),
                cluster.status().clustered(),
                members());
        BackupWriter.write(to, seal, contents, tables);
        return Summary.of(contents, tables);
    }

    private List<Contents.Member> members() throws ConsoleException {
        Map<String, List<List<String>>> answers =
                Await.done(everyone.ask(FILES, "all"), Await.CHANGE).rows();
        List<Contents.Member> members = new ArrayList<>();
        List<Peer> peers = cluster.status().peers();
        for (Peer peer : peers) {
            String node = Everyone.name(peer, peers);
            List<List<String>> rows = answers.get(node);
            Map<String, byte[]> files = new LinkedHashMap<>();
            if (rows != null) {
                rows.forEach(row -> files.put(row.get(0), Base64.getDecoder().decode(row.get(1))));
            }
            members.add(new Contents.Member(
                    node, peer.cluster().toString(), peer.client().toString(), rows == null ? null : files));
        }
        return members;
    }

    /** What is to be known of a backup that was made without a quorum; empty with one. */
    private String caution() {
        if (cluster.serving()) {
            return "";
        }
        Duration silent = cluster.status().peers().stream()
                .filter(peer -> !peer.id().equals(cluster.self()) && peer.lastHeard() != null)
                .map(Peer::lastHeard)
                .min(Duration::compareTo)
                .orElse(null);
        return "made on a node without a quorum, which had last heard another one "
                + (silent == null ? "before it started" : Ages.words(silent) + " before")
                + "; what was changed since then is not in it";
    }
}
