package org.trestle.feature.calls.space;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.NodeContext;

/** The access that an account has through the spaces that it owns, directly or through a group, or is a member of. */
public final class SpaceAccess {
    private SpaceAccess() {}

    /** An owner knows the join link, which works without a login. Ending that grant therefore replaces the link. */
    public static List<AccessGrant> grantsOf(NodeContext node, String jid) {
        MeetingSpaceStore store = new MeetingSpaceStore(node.cluster().tables(), node.random());
        List<AccessGrant> grants = new ArrayList<>();
        for (MeetingSpace space : store.list()) {
            if (space.members().contains(jid)) {
                grants.add(new AccessGrant(
                        AccessGrant.Kind.SPACE,
                        space.joinId(),
                        space.displayName() + " (member)",
                        () -> new SpaceAccessEditor(node.cluster(), node.random()).removeMember(space.id(), jid)));
            }
            if (!store.isOwner(space, jid)) {
                continue;
            }
            grants.add(new AccessGrant(
                    AccessGrant.Kind.SPACE_LINK,
                    space.joinId(),
                    space.displayName(),
                    () -> store.change(space.id(), Map.of(), new MeetingSpaceStore.Generate(false, true))));
            if (space.isOwnedBy(jid)) {
                // A personal space keeps its owner, because it is closed only while that account is disabled.
                grants.add(new AccessGrant(
                        AccessGrant.Kind.SPACE,
                        space.joinId(),
                        space.displayName(),
                        space.get(MeetingSpaceField.PERSONAL) != null
                                ? null
                                : () -> store.change(
                                        space.id(),
                                        Map.of(MeetingSpaceField.OWNER_JID, ""),
                                        MeetingSpaceStore.Generate.NOTHING)));
            }
        }
        return grants;
    }
}
