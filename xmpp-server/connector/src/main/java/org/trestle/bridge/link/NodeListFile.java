package org.trestle.bridge.link;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.DurableFiles;
import org.trestle.protocol.connector.NodeList;
import org.trestle.protocol.xml.Element;

/**
 * Keeps the nodes that the cluster has reported across restarts. The file is ignored once the configured nodes have
 * changed, because it may then describe another cluster.
 */
public final class NodeListFile {
    private static final Logger log = LoggerFactory.getLogger(NodeListFile.class);
    private static final NodeList EMPTY = new NodeList(List.of());

    private final Path file;
    private final String firstLine;
    private final Lock writing = new ReentrantLock();
    private volatile NodeList latest = EMPTY;

    private NodeListFile(Path file, KnownNodes.Configured configured) {
        this.file = file;
        String text = configured.components() + " " + configured.clients() + " " + configured.fingerprints()
                + Objects.toString(configured.clusterCa(), "");
        this.firstLine = "configuration " + UUID.nameUUIDFromBytes(text.getBytes(UTF_8)) + "\n";
    }

    /** Returns systemd's state directory if there is one, and otherwise the directory of the configuration file. */
    public static Path defaultDirectory(Path config) {
        String state = System.getenv("STATE_DIRECTORY");
        return state == null ? config.toAbsolutePath().resolveSibling(".").normalize() : Path.of(state);
    }

    /** Returns the configured and the saved nodes. Changes are saved on {@code writer}. */
    public static KnownNodes load(Path file, KnownNodes.Configured configured, Executor writer) {
        NodeListFile saved = new NodeListFile(file, configured);
        return new KnownNodes(configured, saved.read(), nodes -> saved.writeLater(nodes, writer));
    }

    private NodeList read() {
        try {
            String text = Files.readString(file);
            return text.startsWith(firstLine)
                    ? NodeList.read(Element.parse(text.substring(firstLine.length())))
                    : EMPTY;
        } catch (NoSuchFileException firstStart) {
            return EMPTY;
        } catch (IOException | IllegalArgumentException unusable) {
            log.warn("cannot read {}: {}; using only the configured nodes", file, FailureCauses.describe(unusable));
            return EMPTY;
        }
    }

    private void writeLater(NodeList nodes, Executor writer) {
        log.info(
                "the cluster has reported its nodes and their certificates: {}",
                nodes.nodes().stream().map(NodeList.Node::host).toList());
        latest = nodes;
        try {
            writer.execute(this::write);
        } catch (RejectedExecutionException busy) {
            warnUnsaved(busy);
        }
    }

    private void write() {
        writing.lock();
        try {
            DurableFiles.write(file, (firstLine + latest.element()).getBytes(UTF_8));
        } catch (IOException unwritable) {
            warnUnsaved(unwritable);
        } finally {
            writing.unlock();
        }
    }

    private void warnUnsaved(Exception cause) {
        log.warn(
                "cannot write {}: {}; after a restart, only the configured nodes will be known",
                file,
                FailureCauses.describe(cause));
    }
}
