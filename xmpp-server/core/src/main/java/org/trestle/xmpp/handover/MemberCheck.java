package org.trestle.xmpp.handover;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;

/**
 * Asks an instance whether its copy of a large room has all recorded members (XEP-0045 9.5), as it does with shared storage. Its
 * restoration then omits them. A program may save the room and notify the occupants for each one, which would pause a call for long.
 */
final class MemberCheck {
    /** The beginning of the request's ID. */
    static final String ID = CallReplay.ID_PREFIX + "members";

    /** Fewer members are sent without asking. */
    private static final int MIN_MEMBERS = 32;

    private MemberCheck() {}

    /** If the record omits members, the answer could exceed the size of a stanza, which would end the instance's stream. */
    static boolean isUseful(CallSettings settings) {
        return settings.members().size() >= MIN_MEMBERS && !settings.isFullOfMembers();
    }

    static Iq request(Jid owner, Jid call, String id) {
        Element item =
                Element.of("item", Muc.ADMIN).attribute("affiliation", "member").build();
        return Iq.of(
                Iq.Type.GET,
                owner,
                call,
                id,
                Element.of("query", Muc.ADMIN).child(item).build());
    }

    /** Returns whether an answer to a request of a restoration is a success. A list of members is one if it lacks none. */
    static boolean isSuccess(Iq answer, CallSettings settings) {
        if (answer.isError() || !answer.id().startsWith(ID)) {
            return !answer.isError();
        }
        Element query = answer.child("query", Muc.ADMIN);
        Set<String> listed = (query == null ? List.<Element>of() : query.children())
                .stream()
                        .filter(item -> "member".equals(item.attribute("affiliation")))
                        .map(item -> String.valueOf(Jid.parse(Objects.toString(item.attribute("jid"), ""))))
                        .collect(Collectors.toSet());
        return listed.containsAll(settings.members());
    }
}
