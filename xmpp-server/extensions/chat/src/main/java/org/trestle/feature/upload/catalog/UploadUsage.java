package org.trestle.feature.upload.catalog;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * What is known about the use of an uploaded file. Its encoding has a fixed size, so a full replicated state accepts changes.
 * Times are those of the store's records, in milliseconds since 1970.
 *
 * @param endsWithLinks whether the uploader has sent a visible link to the file. Only then is the file deleted when no stored link
 *     remains: encrypted messages show no links, and a link from somebody else must not endanger the file
 * @param lastLinked the time of the latest archived message that has linked the file, or 0
 * @param published whether a profile or a publish-subscribe item links the file; those do not expire
 * @param ownedThrough the time at which the uploader's account was deleted, or {@link #OWNED}. A later account of that name has
 *     no right to the file
 */
public record UploadUsage(boolean endsWithLinks, long lastLinked, boolean published, long ownedThrough) {
    public static final long OWNED = Long.MAX_VALUE;
    public static final UploadUsage NONE = new UploadUsage(false, 0, false, OWNED);

    public boolean isOwned() {
        return ownedThrough == OWNED;
    }

    /** Returns the usage after the uploader's name has sent a link at this time. */
    public UploadUsage sentByUploader(long time) {
        return new UploadUsage(endsWithLinks || time <= ownedThrough, lastLinked, published, ownedThrough);
    }

    public UploadUsage linkedAt(long time) {
        return new UploadUsage(endsWithLinks, Math.max(lastLinked, time), published, ownedThrough);
    }

    public UploadUsage withPublished(boolean now) {
        return new UploadUsage(endsWithLinks, lastLinked, now, ownedThrough);
    }

    public UploadUsage withOwnedThrough(long time) {
        return new UploadUsage(endsWithLinks, lastLinked, published, time);
    }

    void write(DataOutputStream out) throws IOException {
        out.writeBoolean(endsWithLinks);
        out.writeLong(lastLinked);
        out.writeBoolean(published);
        out.writeLong(ownedThrough);
    }

    static UploadUsage read(DataInputStream in) throws IOException {
        return new UploadUsage(in.readBoolean(), in.readLong(), in.readBoolean(), in.readLong());
    }
}
