package org.trestle.xmpp.pool;

import java.util.HexFormat;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;

/**
 * Returns the answer to an IQ request to the instance of a pool that has asked. A request from one of the instance's calls needs no
 * help. The ID of any other gets a tag that names the instance's session, so no node has to remember it, and equal IDs of two instances
 * stay apart. The program never sees the tag.
 */
final class RequestTags {
    private static final char MARK = '~';

    private RequestTags() {}

    private static String tagOf(String session) {
        return MARK + HexFormat.of().toHexDigits(session.hashCode()) + MARK;
    }

    static Iq add(String session, Iq request) {
        return request.withId(tagOf(session) + request.id());
    }

    static boolean mayBeTaggedAnswer(Stanza stanza) {
        return stanza instanceof Iq iq
                && !iq.isRequest()
                && !iq.id().isEmpty()
                && iq.id().charAt(0) == MARK;
    }

    static boolean isAnswerFor(Stanza stanza, String session) {
        return mayBeTaggedAnswer(stanza) && ((Iq) stanza).id().startsWith(tagOf(session));
    }

    /** Returns a stanza as the program of this session must receive it. */
    static Stanza remove(Stanza stanza, String session) {
        return stanza instanceof Iq answer && isAnswerFor(answer, session)
                ? answer.withId(answer.id().substring(tagOf(session).length()))
                : stanza;
    }
}
