package org.trestle.feature.upload.catalog;

import java.time.Duration;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.store.replica.StoreLimits;

/**
 * The cluster's rules for uploads.
 *
 * @param enabled whether new slots are issued; stored files are served in either case
 * @param url the origin of the files' URLs, without a trailing slash; empty for the default
 * @param accountBytes the quota of one account
 * @param totalBytes the quota of all accounts together, which counts each file once
 * @param followsMessages whether the retention is that of archived messages; see {@link #under}
 */
public record UploadPolicy(
        boolean enabled,
        String url,
        long fileBytes,
        long accountBytes,
        long totalBytes,
        Duration retention,
        boolean followsMessages) {
    /** The longest retention, which stands for an unlimited one. */
    public static final Duration UNLIMITED = Duration.ofDays(36_500);

    /**
     * The default policy. Its file size limit is 100 MiB plus 16 bytes, to leave room for the authentication tag of an
     * encrypted file (XEP-0454).
     */
    public static final UploadPolicy DEFAULT =
            new UploadPolicy(true, "", (100L << 20) + 16, 1L << 30, 20L << 30, UNLIMITED, true);

    /** Releases up to 1.6.0 stored this default with every other setting. */
    private static final Duration FORMER_DEFAULT_RETENTION = Duration.ofDays(30);

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Returns the policy with the retention that it has while the store has these limits. */
    public UploadPolicy under(StoreLimits limits) {
        Duration days = limits.fileRetentionDays() == 0 ? UNLIMITED : Duration.ofDays(limits.fileRetentionDays());
        return followsMessages ? new UploadPolicy(enabled, url, fileBytes, accountBytes, totalBytes, days, true) : this;
    }

    public boolean expires() {
        return retention.compareTo(UNLIMITED) < 0;
    }

    public UploadPolicy withEnabled(boolean on) {
        return new UploadPolicy(on, url, fileBytes, accountBytes, totalBytes, retention, followsMessages);
    }

    public UploadPolicy withUrl(String origin) {
        return new UploadPolicy(enabled, origin, fileBytes, accountBytes, totalBytes, retention, followsMessages);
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
            out.writeLong((followsMessages ? UNLIMITED : retention).toSeconds());
            // Old rows end here.
            out.writeBoolean(followsMessages);
        });
    }

    /**
     * Decodes a row, and applies the store's limits. The former default in an old row counts as no choice, unless the
     * retention of messages would then delete files sooner.
     */
    static UploadPolicy decode(byte[] value, StoreLimits limits) {
        return FORMAT.read(value, in -> {
            boolean enabled = in.readBoolean();
            String url = in.readUTF();
            long fileBytes = in.readLong();
            long accountBytes = in.readLong();
            long totalBytes = in.readLong();
            Duration retention = Duration.ofSeconds(in.readLong());
            boolean followsMessages = in.available() > 0
                    ? in.readBoolean()
                    : retention.equals(FORMER_DEFAULT_RETENTION)
                            && DEFAULT.under(limits).retention().compareTo(retention) >= 0;
            return new UploadPolicy(enabled, url, fileBytes, accountBytes, totalBytes, retention, followsMessages)
                    .under(limits);
        });
    }
}
