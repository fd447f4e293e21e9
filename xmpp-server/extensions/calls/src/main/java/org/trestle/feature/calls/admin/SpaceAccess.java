package org.trestle.feature.calls.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.AccessGrant.Kind;
import org.trestle.admin.capability.NodeContext;
import org.trestle.base.text.NameLists;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.live.SpaceCredentialReplacer;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** The access that an account has through spaces: as an owner or a member, and as a guest who knows their credentials. */
final class SpaceAccess {
    private static final int MAX_NAMED_SPACES = 20;

    private SpaceAccess() {}

    /** Owners and members can read the links and passcodes, which work without a login. Ending that grant replaces them. */
    static List<AccessGrant> grantsOf(NodeContext node, String jid) {
        MeetingSpaceStore store = new MeetingSpaceStore(node.cluster().tables(), node.random());
        boolean byCallId = new GuestPolicyStore(node.cluster().tables()).get().admitsByCallId();
        List<AccessGrant> grants = new ArrayList<>();
        List<MeetingSpace> others = new ArrayList<>();
        for (MeetingSpace space : store.list()) {
            boolean member = space.members().contains(jid);
            if (member || store.isOwner(space, jid)) {
                grants.add(new AccessGrant(
                        Kind.SPACE_LINK,
                        space.publicId(),
                        nameOf(space) + ": " + credentials(space, byCallId),
                        () -> replacer(node).replace(space.id())));
                grants.addAll(guestsInCall(node, space));
            } else if (space.admitsNonMembers() && !store.isSuspended(space)) {
                others.add(space);
            }
            if (member) {
                grants.add(new AccessGrant(
                        Kind.SPACE,
                        space.publicId(),
                        nameOf(space) + " (member)",
                        () -> new SpaceAccessEditor(node.cluster(), node.random()).removeMember(space.id(), jid)));
            }
            if (space.isOwnedBy(jid)) {
                // A personal space keeps its owner, because it is closed only while that account is disabled.
                grants.add(new AccessGrant(
                        Kind.SPACE,
                        space.publicId(),
                        nameOf(space),
                        space.get(MeetingSpaceField.PERSONAL) != null
                                ? null
                                : () -> store.change(
                                        space.id(),
                                        Map.of(MeetingSpaceField.OWNER_JID, ""),
                                        MeetingSpaceStore.Generate.NOTHING)));
            }
        }
        if (!others.isEmpty()) {
            grants.add(new AccessGrant(
                    Kind.KNOWN_SECRET,
                    "other spaces",
                    "links and passcodes that the person has seen stay valid until \"space set\" replaces them"
                            + named("the call ID alone opens", others, space -> byCallId && lacksPasscode(space))
                            + named(
                                    "access methods lead to",
                                    others,
                                    space -> !space.accessMethods().isEmpty()),
                    null));
        }
        return grants;
    }

    /** Replaces the credentials of all spaces. Blocks. */
    static void replaceAll(NodeContext node) throws ConsoleException {
        SpaceCredentialReplacer replacer = replacer(node);
        Await.each(
                new MeetingSpaceStore(node.cluster().tables(), node.random()).list(),
                space -> replacer.replace(space.id()));
    }

    private static SpaceCredentialReplacer replacer(NodeContext node) {
        return new SpaceCredentialReplacer(node.cluster(), node.timers()::now, node.random());
    }

    private static String credentials(MeetingSpace space, boolean byCallId) {
        return "link" + (space.get(MeetingSpaceField.PASSCODE) == null ? "" : ", passcode")
                + (byCallId && lacksPasscode(space) ? ", call ID without a passcode" : "")
                + (space.accessMethods().isEmpty() ? "" : ", access methods");
    }

    private static boolean lacksPasscode(MeetingSpace space) {
        return !space.openCallIds().isEmpty();
    }

    /** The role audit can read the grants. */
    private static String nameOf(MeetingSpace space) {
        return space.shownTo(false).displayName();
    }

    /** The server cannot tell whether one of the guests is the person. */
    private static List<AccessGrant> guestsInCall(NodeContext node, MeetingSpace space) {
        LiveCall call = new LiveCallStore(node.cluster(), node.timers()::now, node.random()).inSpace(space.id());
        long guests = call == null || space.get(MeetingSpaceField.PERSONAL) != null
                ? 0
                : call.seating().waiting()
                        + call.members().stream()
                                .filter(member -> node.accounts().isTemporary(member.account()))
                                .count();
        return guests == 0
                ? List.of()
                : List.of(new AccessGrant(
                        Kind.RUNNING_CALL,
                        space.publicId(),
                        "guests who stay: " + guests
                                + "; if the person is one of them, a moderator can remove that guest",
                        null));
    }

    private static String named(String label, List<MeetingSpace> spaces, Predicate<MeetingSpace> condition) {
        List<String> ids =
                spaces.stream().filter(condition).map(SpaceAccess::nameOf).toList();
        return ids.isEmpty() ? "" : "; " + label + " " + NameLists.abbreviate(ids, MAX_NAMED_SPACES);
    }
}
