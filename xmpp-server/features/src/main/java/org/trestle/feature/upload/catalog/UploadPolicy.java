package org.trestle.feature.upload.catalog;

import java.time.Duration;
import org.trestle.base.io.VersionedEncoding;

/**
 * The cluster's rules for uploads.
 *
 * @param enabled whether new slots are issued; stored files are served in either case
 * @param url the origin of the files' URLs, without a trailing slash; empty for the default
 * @param accountBytes the quota of one account
 * @param totalBytes the quota of all accounts together, which counts each file once
 */
public record UploadPolicy(
        boolean enabled, String url, long fileBytes, long accountBytes, long totalBytes, Duration retention) {
    /**
     * The default policy. Its file size limit is 100 MiB plus 16 bytes, to leave room for the authentication tag of an
     * encrypted file (XEP-0454).
     */
    public static final UploadPolicy DEFAULT =
            new UploadPolicy(true, "", (100L << 20) + 16, 1L << 30, 20L << 30, Duration.ofDays(30));

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    public UploadPolicy withEnabled(boolean on) {
        return new UploadPolicy(on, url, fileBytes, accountBytes, totalBytes, retention);
    }

    public UploadPolicy withUrl(String origin) {
        return new UploadPolicy(enabled, origin, fileBytes, accountBytes, totalBytes, retention);
    }

    /** Returns the size of the largest file that can be accepted. */
    public long maxFileBytes() {
        return Math.min(fileBytes, Math.min(accountBytes, totalBytes));
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeBoolean(enabled);
            out.writeUTF(url);
            out.writeLong(fileBytes);
            out.writeLong(accountBytes);
            out.writeLong(totalBytes);
            out.writeLong(retention.toSeconds());
        });
    }

    static UploadPolicy decode(byte[] value) {
        return FORMAT.read(
                value,
                in -> new UploadPolicy(
                        in.readBoolean(),
                        in.readUTF(),
                        in.readLong(),
                        in.readLong(),
                        in.readLong(),
                        Duration.ofSeconds(in.readLong())));
    }
}
