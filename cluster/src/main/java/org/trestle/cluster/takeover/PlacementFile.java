package org.trestle.cluster.takeover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Placement;

/**
 * Stores the members' placements beside the Raft log. A node that starts without a quorum has applied only its last
 * snapshot, so its tables may not have them.
 */
final class PlacementFile {
    private static final String FILE = "placements";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    private PlacementFile() {}

    static void write(Path directory, Map<NodeId, Placement> placements) throws IOException {
        DurableFiles.write(directory.resolve(FILE), FORMAT.write(out -> {
            out.writeInt(placements.size());
            for (Map.Entry<NodeId, Placement> member : placements.entrySet()) {
                out.writeUTF(member.getKey().value());
                out.writeUTF(member.getValue().site());
                out.writeBoolean(member.getValue().witness());
            }
        }));
    }

    /** Returns an empty map if the file does not exist. */
    static Map<NodeId, Placement> read(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        if (!Files.exists(file)) {
            return Map.of();
        }
        try {
            return FORMAT.read(Files.readAllBytes(file), in -> {
                Map<NodeId, Placement> placements = new HashMap<>();
                for (int count = in.readInt(); count > 0; count--) {
                    placements.put(new NodeId(in.readUTF()), new Placement(in.readUTF(), in.readBoolean()));
                }
                return placements;
            });
        } catch (UnreadableDataException damaged) {
            throw new IOException(
                    file + " cannot be read: " + damaged.getMessage() + ". Delete it if no other site has taken over");
        }
    }
}
