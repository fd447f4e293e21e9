package org.trestle.feature.calls.space;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Hmac;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/** Stores the {@link JoinPageImage pictures of the join page}. Stateless and thread-safe. */
public final class JoinPageImageStore {
    private static final String TABLE = "join-page-images";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int DIGEST_BYTES = 8;

    /**
     * Describes a stored picture.
     *
     * @param digest changes with the content, so that browsers can cache the picture
     */
    public record Description(String type, String digest, int bytes) {}

    /** A stored picture. */
    public record Stored(Description description, byte[] content) {}

    private final Tables tables;

    public JoinPageImageStore(Tables tables) {
        this.tables = tables;
    }

    /** Describes a picture without copying it. Returns null if it is not set. */
    public @Nullable Description describe(JoinPageImage image) {
        Row row = tables.get(TABLE, image.id());
        return row == null
                ? null
                : FORMAT.read(row.value(), in -> new Description(in.readUTF(), in.readUTF(), in.readInt()));
    }

    public @Nullable Stored get(JoinPageImage image) {
        Row row = tables.get(TABLE, image.id());
        return row == null
                ? null
                : FORMAT.read(row.value(), in -> {
                    Description description = new Description(in.readUTF(), in.readUTF(), in.readInt());
                    return new Stored(description, in.readNBytes(description.bytes()));
                });
    }

    /** Replaces a picture. The stage fails with {@link MeetingSpaceException} if the file is not acceptable. */
    public CompletionStage<?> set(JoinPageImage image, byte[] file) {
        String type;
        try {
            type = image.typeOf(file);
        } catch (MeetingSpaceException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
        byte[] digest = Hmac.of("HmacSHA256", image.id().getBytes(StandardCharsets.UTF_8), file);
        byte[] row = FORMAT.write(out -> {
            out.writeUTF(type);
            out.writeUTF(HexFormat.of().formatHex(digest, 0, DIGEST_BYTES));
            VersionedEncoding.bytes(out, file);
        });
        return tables.commit(Change.of().put(TABLE, image.id(), row).build());
    }

    public CompletionStage<?> delete(JoinPageImage image) {
        return tables.commit(Change.of().delete(TABLE, image.id()).build());
    }
}
