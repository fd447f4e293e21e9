package org.trestle.store;

/**
 * Identifies an archive, which is an ordered collection of records. An archive exists while it has records.
 *
 * @param owner the bare JID of the account or room; {@link StoreWrite#deleteOwner} deletes all its archives
 * @param name distinguishes the archives of one owner
 */
public record ArchiveIdentifier(String owner, String name) {
    /** The name of the message archive of an account or room. */
    public static final String MESSAGES = "messages";

    /** The name of the archive that holds the offline messages for which the replicated tables have no room. */
    public static final String OFFLINE = "offline";

    public static ArchiveIdentifier messagesOf(String owner) {
        return new ArchiveIdentifier(owner, MESSAGES);
    }
}
