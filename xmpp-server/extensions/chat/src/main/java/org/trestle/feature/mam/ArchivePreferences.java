package org.trestle.feature.mam;

import static org.trestle.xmpp.archive.ArchiveRequest.NAMESPACE;

import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/**
 * The conversations that an account archives (XEP-0441). A bare JID in a list stands for all of its resources, and the
 * domain of a gateway for all of its contacts.
 *
 * @param mode the rule for peers that are in neither list
 */
record ArchivePreferences(Mode mode, Set<String> always, Set<String> never) {
    static final ArchivePreferences DEFAULT = new ArchivePreferences(Mode.ALWAYS, Set.of(), Set.of());

    /** The maximum number of JIDs in both lists together. */
    static final int MAX_JIDS = 1_000;

    /** The maximum length of all JIDs together. */
    static final int MAX_CHARS = 64 * 1024;

    enum Mode {
        ALWAYS,
        NEVER,
        ROSTER;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }

        static @Nullable Mode of(@Nullable String text) {
            for (Mode mode : values()) {
                if (mode.text().equals(text)) {
                    return mode;
                }
            }
            return null;
        }
    }

    /**
     * Returns whether the messages to and from a peer are archived.
     *
     * @param isUser false for a call bridge or a service, which is archived only if it is listed
     */
    boolean archives(Jid peer, boolean isUser, Predicate<String> isGateway, BooleanSupplier isInRoster) {
        if (!always.isEmpty() || !never.isEmpty()) {
            // The entry of a full JID takes precedence over that of its bare JID, and that over a gateway's.
            String gateway = isGateway.test(peer.domain()) ? peer.domain() : "";
            for (String name : new String[] {peer.toString(), peer.bare().toString(), gateway}) {
                if (never.contains(name) || always.contains(name)) {
                    return !never.contains(name);
                }
            }
        }
        return isUser && (mode == Mode.ALWAYS || (mode == Mode.ROSTER && isInRoster.getAsBoolean()));
    }

    static ArchivePreferences parse(Element prefs) throws StanzaErrorException {
        Mode mode = Mode.of(prefs.attribute("default"));
        if (mode == null) {
            throw new StanzaErrorException(Condition.BAD_REQUEST, "default must be always, never or roster");
        }
        ArchivePreferences parsed = new ArchivePreferences(mode, jids(prefs, "always"), jids(prefs, "never"));
        if (parsed.always.size() + parsed.never.size() > MAX_JIDS || parsed.chars() > MAX_CHARS) {
            throw new StanzaErrorException(
                    Condition.POLICY_VIOLATION,
                    "the preferences may list at most " + MAX_JIDS + " JIDs with " + MAX_CHARS
                            + " characters in total");
        }
        return parsed;
    }

    private static Set<String> jids(Element prefs, String name) throws StanzaErrorException {
        Set<String> jids = new LinkedHashSet<>();
        Element list = prefs.child(name, NAMESPACE);
        if (list != null) {
            for (Element item : list.children()) {
                if (item.is("jid", NAMESPACE)) {
                    Jid jid = Jid.parse(item.text().strip());
                    if (jid == null) {
                        throw new StanzaErrorException(
                                Condition.JID_MALFORMED, "the list " + name + " contains an invalid JID");
                    }
                    jids.add(jid.toString());
                }
            }
        }
        return jids;
    }

    private int chars() {
        return always.stream().mapToInt(String::length).sum()
                + never.stream().mapToInt(String::length).sum();
    }

    Element element() {
        return Element.of("prefs", NAMESPACE)
                .attribute("default", mode.text())
                .child(list("always", always))
                .child(list("never", never))
                .build();
    }

    private static Element list(String name, Set<String> jids) {
        Element.Builder list = Element.of(name, NAMESPACE);
        jids.forEach(jid -> list.child("jid", jid));
        return list.build();
    }
}
