package org.trestle.feature.groups;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.VersionedEncoding;

/**
 * A named set of accounts. {@link GroupStore} knows the members.
 *
 * @param id a random value to which memberships and rights refer, so that a later group of the same name inherits nothing
 * @param sharedRoster whether the members are in each other's rosters
 * @param directory the domain whose LDAP directory defines the group, or null if an operator does
 */
public record Group(
        String id,
        String name,
        String description,
        boolean sharedRoster,
        @Nullable String directory) {
    /** The maximum size of a shared roster. The stored data and the presence traffic grow with the square of the size. */
    public static final int MAX_ROSTER_MEMBERS = 500;

    /** The maximum size of any other group, which is also the number of affiliations that a room can hold. */
    public static final int MAX_MEMBERS = 5_000;

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Returns the name that is unique in the cluster. That of an LDAP group ends with its domain. */
    public String qualifiedName() {
        return directory == null ? name : name + "@" + directory;
    }

    int maxMembers() {
        return sharedRoster ? MAX_ROSTER_MEMBERS : MAX_MEMBERS;
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(name);
            out.writeUTF(description);
            out.writeBoolean(sharedRoster);
            out.writeUTF(directory == null ? "" : directory);
        });
    }

    static Group decode(Row row) {
        return FORMAT.read(row.value(), in -> {
            String name = in.readUTF();
            String description = in.readUTF();
            boolean sharedRoster = in.readBoolean();
            String directory = in.readUTF();
            return new Group(row.key(), name, description, sharedRoster, directory.isEmpty() ? null : directory);
        });
    }
}
