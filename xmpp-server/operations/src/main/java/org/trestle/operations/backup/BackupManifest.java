package org.trestle.operations.backup;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.io.VersionedEncoding;

/**
 * The metadata of a backup, which precedes the tables in the file.
 *
 * @param version the Trestle version that wrote the backup
 * @param index the log index at which the tables were captured
 * @param caution a warning if the backup was made without a quorum, otherwise empty
 * @param clustered whether it came from a cluster, possibly of one member, rather than a standalone node
 * @param members all members of the cluster
 */
record BackupManifest(
        Instant createdAt, String version, long index, String caution, boolean clustered, List<Member> members) {

    /**
     * A member of the cluster.
     *
     * @param cluster its address for other nodes
     * @param client its address for clients
     * @param files its local certificates and settings by file name, or null if it did not respond
     */
    record Member(
            String name,
            String cluster,
            String client,
            @Nullable Map<String, byte[]> files) {

        /** Returns the host part of the address at which other nodes reach this member. */
        String address() {
            return NodeAddress.parse(cluster, 1).host();
        }

        private void write(DataOutputStream out) throws IOException {
            out.writeUTF(name);
            out.writeUTF(cluster);
            out.writeUTF(client);
            out.writeBoolean(files != null);
            if (files != null) {
                out.writeInt(files.size());
                for (Map.Entry<String, byte[]> file : files.entrySet()) {
                    out.writeUTF(file.getKey());
                    VersionedEncoding.bytes(out, file.getValue());
                }
            }
        }

        private static Member read(DataInputStream in) throws IOException {
            String name = in.readUTF();
            String cluster = in.readUTF();
            String client = in.readUTF();
            if (!in.readBoolean()) {
                return new Member(name, cluster, client, null);
            }
            Map<String, byte[]> files = new LinkedHashMap<>();
            for (int left = in.readInt(); left > 0; left--) {
                files.put(in.readUTF(), VersionedEncoding.bytes(in));
            }
            return new Member(name, cluster, client, files);
        }
    }

    BackupManifest {
        members = List.copyOf(members);
    }

    /** Returns a text that tells this backup from others. It begins with the time of the backup and a slash. */
    String id() {
        return BackupCheckResult.time(createdAt) + "/" + createdAt.toEpochMilli() % 1000 + "/" + index;
    }

    void write(DataOutputStream out) throws IOException {
        out.writeLong(createdAt.toEpochMilli());
        out.writeUTF(version);
        out.writeLong(index);
        out.writeUTF(caution);
        out.writeBoolean(clustered);
        out.writeInt(members.size());
        for (Member member : members) {
            member.write(out);
        }
    }

    static BackupManifest read(DataInputStream in) throws IOException {
        Instant createdAt = Instant.ofEpochMilli(in.readLong());
        String version = in.readUTF();
        long index = in.readLong();
        String caution = in.readUTF();
        boolean clustered = in.readBoolean();
        List<Member> members = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            members.add(Member.read(in));
        }
        return new BackupManifest(createdAt, version, index, caution, clustered, members);
    }
}
