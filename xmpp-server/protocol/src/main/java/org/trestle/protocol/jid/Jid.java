package org.trestle.protocol.jid;

import org.jspecify.annotations.Nullable;

/**
 * An immutable XMPP address (RFC 7622). It is always canonical, so two JIDs are equal exactly when their strings are.
 *
 * <p>{@code local@domain} is a {@link BareJid}, {@code local@domain/resource} is a {@link FullJid}, and {@code domain}
 * or {@code domain/resource} is a {@link DomainJid}.
 */
public sealed interface Jid permits BareJid, FullJid, DomainJid {

    /** The maximum size of each part in UTF-8 (RFC 7622 3.1). */
    int MAX_PART_BYTES = 1023;

    /**
     * Parses a JID, which may have an {@linkplain #parseWithEncodedTenant encoded tenant}.
     *
     * @throws IllegalArgumentException if the text is not a valid JID; the message names the invalid part and the
     *     reason
     */
    static Jid of(String text) {
        return JidParser.SHARED.parse(text);
    }

    /** Parses a JID, or returns null if the text is not a valid JID. */
    static @Nullable Jid parse(String text) {
        Jid jid = parseWithEncodedTenant(text);
        return jid != null && jid.isStandard() ? jid : null;
    }

    /**
     * Like {@link #parse}, but the domain's second label may be percent-encoded, which RFC 7622 does not allow. Jitsi Meet puts
     * a part of its URL there, as in {@code team@conference.b%c3%bcro.example.com}.
     */
    static @Nullable Jid parseWithEncodedTenant(String text) {
        try {
            return of(text);
        } catch (IllegalArgumentException notAJid) {
            return null;
        }
    }

    /**
     * Returns the canonical form of a domain: lower-case Unicode labels, an IPv4 address, or a bracketed IPv6 address.
     */
    static String canonicalDomain(String domain) {
        return JidParser.domain(domain);
    }

    /**
     * Returns false if the address has an encoded tenant or is {@linkplain DomainJid#malformed malformed}. Nodes below feature
     * level 11 cannot decode such an address.
     */
    default boolean isStandard() {
        return domain().indexOf('%') < 0;
    }

    String domain();

    /** Returns the localpart, or null if there is none. */
    @Nullable
    String local();

    /** Returns the resourcepart, or null if there is none. */
    @Nullable
    String resource();

    /** Returns this address without its resource. */
    Jid bare();

    /** Returns the canonical string. */
    @Override
    String toString();
}
