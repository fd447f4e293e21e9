package org.trestle.feature.imports;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A group of accounts.
 *
 * @param sharedRoster whether all members see each other
 * @param members bare JIDs
 * @param wholeDomain a domain all of whose accounts are members too, or null
 * @param rooms the names of the affiliations that the members have, by the address of the room
 */
public record ImportedGroup(
        String name,
        String description,
        boolean sharedRoster,
        List<String> members,
        @Nullable String wholeDomain,
        Map<String, String> rooms) {

    /** Describes a group that has no affiliation with any room. */
    public ImportedGroup(
            String name, String description, boolean sharedRoster, List<String> members, @Nullable String wholeDomain) {
        this(name, description, sharedRoster, members, wholeDomain, Map.of());
    }
}
