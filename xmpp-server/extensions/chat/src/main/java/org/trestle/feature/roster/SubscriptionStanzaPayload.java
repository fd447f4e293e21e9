package org.trestle.feature.roster;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;

/**
 * The ID, language and payload of a subscription stanza, which are stored so that it can be delivered later as it was
 * sent.
 */
record SubscriptionStanzaPayload(
        @Nullable String id, @Nullable String lang, Payload content) {
    static final SubscriptionStanzaPayload NOTHING = new SubscriptionStanzaPayload(null, null, Payload.EMPTY);

    /** Extracts the content of a stanza. Returns null if it is longer than {@code maxLength}. */
    static @Nullable SubscriptionStanzaPayload of(Presence stanza, int maxLength) {
        String id = stanza.id();
        String lang = stanza.lang();
        int length =
                stanza.content().bytes().length + (id == null ? 0 : id.length()) + (lang == null ? 0 : lang.length());
        return length > maxLength ? null : new SubscriptionStanzaPayload(id, lang, stanza.content());
    }
}
