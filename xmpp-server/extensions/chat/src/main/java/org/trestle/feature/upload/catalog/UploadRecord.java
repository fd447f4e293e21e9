package org.trestle.feature.upload.catalog;

import java.io.DataInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;

/**
 * One upload: first a slot that reserves quota, and then a stored file.
 *
 * @param id the unguessable part of the URL
 * @param created when the slot was issued
 * @param version the version of the row, or {@link Change#ABSENT} if the record has not been committed
 */
public record UploadRecord(
        String account,
        String id,
        String name,
        String contentType,
        long size,
        Instant created,
        State state,
        UploadUsage usage,
        long version) {
    /** The number of random bytes in an ID or a token. */
    public static final int RANDOM_BYTES = 16;

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Creates an upload that nothing links yet. */
    public UploadRecord(
            String account,
            String id,
            String name,
            String contentType,
            long size,
            Instant created,
            State state,
            long version) {
        this(account, id, name, contentType, size, created, state, UploadUsage.NONE, version);
    }

    /** The stage of an upload. */
    public sealed interface State {}

    /**
     * The state of a slot whose content has not been uploaded yet. The client may upload with {@code token} until
     * {@code deadline}, unless {@code credential} is revoked.
     */
    public record Reserved(String token, Instant deadline, LoginCredential credential) implements State {}

    /**
     * The content is stored.
     *
     * @param blob the name of the content in every blob store
     * @param holders the nodes that have a copy on their disks
     * @param inS3 whether the bucket has a copy
     */
    public record Stored(String blob, String sha256, List<NodeId> holders, boolean inS3) implements State {
        public Stored {
            holders = List.copyOf(holders);
        }

        public Stored at(List<NodeId> nodes, boolean bucket) {
            return new Stored(blob, sha256, nodes, bucket);
        }
    }

    public @Nullable Stored stored() {
        return state instanceof Stored stored ? stored : null;
    }

    public UploadRecord with(State next) {
        return new UploadRecord(account, id, name, contentType, size, created, next, usage, version);
    }

    public UploadRecord with(UploadUsage next) {
        return new UploadRecord(account, id, name, contentType, size, created, state, next, version);
    }

    /** Returns the time at which the slot or the file expires. A file that follows the messages expires with the latest that links it. */
    public Instant expiry(UploadPolicy policy) {
        if (state instanceof Reserved reserved) {
            return reserved.deadline();
        }
        if (!policy.followsMessages() || !policy.expires()) {
            return created.plus(policy.retention());
        }
        return Instant.ofEpochMilli(Math.max(created.toEpochMilli(), usage.lastLinked()))
                .plus(usage.published() ? UploadPolicy.UNLIMITED : policy.retention());
    }

    /** Returns the path of the file's URL. */
    public String path() {
        return UploadNameSanitizer.PATH_PREFIX + id + "/" + UploadNameSanitizer.percentEncode(name);
    }

    String key() {
        return account + "/" + id;
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(name);
            out.writeUTF(contentType);
            out.writeLong(size);
            out.writeLong(created.toEpochMilli());
            out.writeBoolean(state instanceof Stored);
            switch (state) {
                case Stored stored -> {
                    out.writeUTF(stored.blob());
                    out.writeUTF(stored.sha256());
                    out.writeBoolean(stored.inS3());
                    out.writeByte(stored.holders().size());
                    for (NodeId holder : stored.holders()) {
                        out.writeUTF(holder.value());
                    }
                }
                case Reserved reserved -> {
                    out.writeUTF(reserved.token());
                    out.writeLong(reserved.deadline().toEpochMilli());
                    out.writeUTF(reserved.credential().encode());
                }
            }
            // Old rows end here.
            usage.write(out);
        });
    }

    static UploadRecord decode(Row row) {
        int slash = row.key().indexOf('/');
        return FORMAT.read(
                row.value(),
                in -> new UploadRecord(
                        row.key().substring(0, slash),
                        row.key().substring(slash + 1),
                        in.readUTF(),
                        in.readUTF(),
                        in.readLong(),
                        Instant.ofEpochMilli(in.readLong()),
                        in.readBoolean()
                                ? readStored(in)
                                : new Reserved(
                                        in.readUTF(),
                                        Instant.ofEpochMilli(in.readLong()),
                                        in.available() > 0
                                                ? LoginCredential.decode(in.readUTF())
                                                : LoginCredential.UNRECORDED),
                        in.available() > 0 ? UploadUsage.read(in) : UploadUsage.NONE,
                        row.version()));
    }

    private static Stored readStored(DataInputStream in) throws IOException {
        String blob = in.readUTF();
        String sha256 = in.readUTF();
        boolean inS3 = in.readBoolean();
        List<NodeId> holders = new ArrayList<>();
        for (int count = in.readUnsignedByte(); count > 0; count--) {
            holders.add(new NodeId(in.readUTF()));
        }
        return new Stored(blob, sha256, holders, inS3);
    }
}
