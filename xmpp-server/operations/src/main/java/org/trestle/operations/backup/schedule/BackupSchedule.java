package org.trestle.operations.backup.schedule;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.store.blob.S3CredentialSource;
import org.trestle.store.blob.S3Location;

/**
 * When and where the cluster takes backups.
 *
 * @param destination an absolute path on the nodes, or the URL of a bucket
 * @param bucket the bucket with its credentials; null for a directory
 * @param anchor backups are due at this time plus each multiple of {@code interval}
 * @param keep the number of backups that are kept
 * @param maxAge the age of the latest complete backup at which the alarm is raised
 * @param includesS3 whether the backups contain the uploaded files that are in S3
 */
record BackupSchedule(
        String destination,
        @Nullable S3Location bucket,
        String passphrase,
        Instant anchor,
        Duration interval,
        int keep,
        Duration maxAge,
        boolean includesS3) {

    /** Returns the first time after {@code time} at which a backup is due. */
    Instant nextAfter(Instant time) {
        long intervals = Math.floorDiv(Duration.between(anchor, time).toMillis(), interval.toMillis());
        return anchor.plus(interval.multipliedBy(intervals + 1));
    }

    void write(DataOutputStream out) throws IOException {
        out.writeUTF(destination);
        out.writeBoolean(bucket != null);
        if (bucket != null) {
            out.writeUTF(bucket.endpoint());
            out.writeUTF(bucket.prefix());
            out.writeUTF(bucket.region());
            out.writeUTF(bucket.accessKey());
            out.writeUTF(bucket.secretKey());
            VersionedEncoding.longText(out, bucket.trust());
            out.writeUTF(bucket.sessionToken());
            out.writeUTF(bucket.source().id());
        }
        VersionedEncoding.longText(out, passphrase);
        out.writeLong(anchor.toEpochMilli());
        out.writeLong(interval.toMillis());
        out.writeInt(keep);
        out.writeLong(maxAge.toMillis());
        out.writeBoolean(includesS3);
    }

    static BackupSchedule read(DataInputStream in) throws IOException {
        return new BackupSchedule(
                in.readUTF(),
                in.readBoolean() ? readBucket(in) : null,
                VersionedEncoding.longText(in),
                Instant.ofEpochMilli(in.readLong()),
                Duration.ofMillis(in.readLong()),
                in.readInt(),
                Duration.ofMillis(in.readLong()),
                in.readBoolean());
    }

    private static S3Location readBucket(DataInputStream in) throws IOException {
        return new S3Location(
                in.readUTF(),
                in.readUTF(),
                in.readUTF(),
                in.readUTF(),
                in.readUTF(),
                VersionedEncoding.longText(in),
                in.readUTF(),
                S3CredentialSource.of(in.readUTF()));
    }

    /** Omits the passphrase. */
    @Override
    public String toString() {
        return destination;
    }
}
