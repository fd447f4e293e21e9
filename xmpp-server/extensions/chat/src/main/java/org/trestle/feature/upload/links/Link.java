package org.trestle.feature.upload.links;

import org.trestle.base.io.VersionedEncoding;
import org.trestle.store.ArchiveIdentifier;

/**
 * A stored record that links an uploaded file.
 *
 * @param archive the record's archive, or its owner with an empty name if it is a keyed record
 * @param id the ID in the archive, or the key
 * @param time the time of the record, or 0 if it is not known
 */
record Link(String file, ArchiveIdentifier archive, String id, long time) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    static ArchiveIdentifier keyedRecordsOf(String owner) {
        return new ArchiveIdentifier(owner, "");
    }

    boolean isKeyed() {
        return archive.name().isEmpty();
    }

    /** Returns whether the record is in the message archive of an account or room, and thus no copy that awaits delivery. */
    boolean isArchived() {
        return !isKeyed() && !archive.name().equals(ArchiveIdentifier.OFFLINE);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(file);
            out.writeUTF(archive.owner());
            out.writeUTF(archive.name());
            VersionedEncoding.longText(out, id);
            out.writeLong(time);
        });
    }

    static Link decode(byte[] value) {
        return FORMAT.read(
                value,
                in -> new Link(
                        in.readUTF(),
                        new ArchiveIdentifier(in.readUTF(), in.readUTF()),
                        VersionedEncoding.longText(in),
                        in.readLong()));
    }
}
