package org.trestle.cluster.bus;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;

/**
 * Persists the frames that no other node had acknowledged when this node stopped, until its next start. All methods
 * block.
 */
public final class UnacknowledgedFrameStore {
    /**
     * An unacknowledged frame as it is saved in the file.
     *
     * @param node the destination
     * @param at when the frame was sent
     * @param position the log index that this node had applied when the frame was sent
     */
    record Held(NodeId node, byte[] frame, Instant at, long position) {}

    private static final Logger LOG = LoggerFactory.getLogger(UnacknowledgedFrameStore.class);
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private final Path file;

    /**
     * Creates a store whose file is in {@code directory}, the directory of this node's current cluster membership. The
     * file belongs there because the node IDs and log indexes in it are valid only in that cluster.
     */
    public UnacknowledgedFrameStore(Path directory) {
        this.file = directory.resolve("held");
    }

    /** Writes the number of frames, and then each frame's node, time in ms, log index, length and bytes. */
    void write(List<Held> frames) {
        try {
            if (frames.isEmpty()) {
                DurableFiles.delete(file);
                return;
            }
            DurableFiles.write(
                    file,
                    to -> FORMAT.write(to, out -> {
                        out.writeInt(frames.size());
                        for (Held each : frames) {
                            out.writeUTF(each.node().value());
                            out.writeLong(each.at().toEpochMilli());
                            out.writeLong(each.position());
                            out.writeInt(each.frame().length);
                            out.write(each.frame());
                        }
                    }));
            LOG.info(
                    "{} stanzas that no other node has acknowledged are kept in {} until this node " + "serves again",
                    frames.size(),
                    file);
        } catch (IOException failed) {
            LOG.error(
                    "{} stanzas that no other node has acknowledged could not be saved and are lost: {}",
                    frames.size(),
                    failed.toString());
        }
    }

    void forget() {
        write(List.of());
    }

    List<Held> read() {
        try {
            return FORMAT.read(Files.readAllBytes(file), in -> {
                int count = in.readInt();
                List<Held> frames = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    NodeId node = new NodeId(in.readUTF());
                    Instant at = Instant.ofEpochMilli(in.readLong());
                    long position = in.readLong();
                    frames.add(new Held(node, in.readNBytes(in.readInt()), at, position));
                }
                return frames;
            });
        } catch (NoSuchFileException none) {
            return List.of();
        } catch (IOException | UnreadableDataException damaged) {
            LOG.error(
                    "cannot read the stanzas that this node saved when it stopped from {}: {}",
                    file,
                    damaged.toString());
            return List.of();
        }
    }
}
