package org.trestle.xmpp.handover;

import org.trestle.base.crypto.Digests;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;

/**
 * Binds a bridge's answer to the change of settings that it answers. A user chooses the IDs of its requests, so the result of a ping
 * could otherwise pass for the acceptance of a refused change. The bridge gets the ID behind a digest of the change, and the user
 * never sees that tag.
 */
final class ChangeTags {
    private static final String PREFIX = "change-";
    private static final int DIGEST_CHARS = 32;
    private static final int TAG_CHARS = PREFIX.length() + DIGEST_CHARS + 1;

    private ChangeTags() {}

    /** Returns the ID under which the bridge gets a change. */
    static String idOf(Iq change) {
        return tagOf(change.children().get(0).toString()) + change.id();
    }

    /** Gives another request a tag of its own if its ID imitates one. */
    static Iq escape(Iq request) {
        return isTagged(request.id()) ? request.withId(tagOf("") + request.id()) : request;
    }

    /** Returns a stanza of the bridge as its recipient must get it. */
    static Stanza remove(Stanza stanza) {
        return stanza instanceof Iq answer && !answer.isRequest() && isTagged(answer.id())
                ? answer.withId(answer.id().substring(TAG_CHARS))
                : stanza;
    }

    private static String tagOf(String content) {
        return PREFIX + Digests.sha256Hex(content).substring(0, DIGEST_CHARS) + '~';
    }

    private static boolean isTagged(String id) {
        return id.startsWith(PREFIX) && id.length() >= TAG_CHARS && id.charAt(TAG_CHARS - 1) == '~';
    }
}
