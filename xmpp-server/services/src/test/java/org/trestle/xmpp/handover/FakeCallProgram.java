package org.trestle.xmpp.handover;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** The memory of a bridge's program with one call, which the first participant moderates. */
public final class FakeCallProgram {
    public static final String MUC = "http://jabber.org/protocol/muc";
    private static final String INFO = "http://jabber.org/protocol/disco#info";

    public enum Kind {
        /** It has only roles, and refuses all requests. */
        SIMPLE,
        /** Like {@link #SIMPLE}, but it leaves the joins of unknown users unanswered once the call has a moderator. */
        WAITING_ROOM,
        /** It follows XEP-0045, and locks a new room. */
        STANDARD
    }

    /** The local parts of the joins, in their order. */
    public final List<String> joins = new ArrayList<>();
    /** The role of each occupant by its local part, which is also its nickname. */
    public final Map<String, String> roles = new LinkedHashMap<>();

    public final Map<String, String> affiliations = new HashMap<>();
    public final Map<String, String> config = new HashMap<>();
    final Set<String> invited = new HashSet<>();
    public final Set<String> refused = new HashSet<>();
    final List<String> chat = new ArrayList<>();
    public boolean refusesRequests;
    public boolean ignoresRequests;
    boolean isLocked;

    /** Whether it tells the moderators of a change for an absent user, and whether it has service discovery. */
    public boolean announcesChanges = true;

    public boolean answersQueries = true;

    /** The full JID from which each user has last joined. */
    private final Map<String, Jid> sessions = new HashMap<>();

    private final Kind kind;
    private final Jid call;
    private final Consumer<Stanza> output;

    public FakeCallProgram(Kind kind, Jid call, Consumer<Stanza> output) {
        this.kind = kind;
        this.call = call;
        this.output = output;
        this.refusesRequests = kind != Kind.STANDARD;
    }

    public void handle(Stanza stanza) {
        String name = stanza.from().local();
        if (stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
            remove(name);
        } else if (stanza instanceof Presence presence) {
            join(presence, name);
        } else if (stanza instanceof Message && stanza.child("x", MUC + "#user") != null) {
            invite(Jid.of(stanza.child("x", MUC + "#user").firstChild().attribute("to")));
        } else if (stanza instanceof Iq iq && iq.isRequest() && iq.child("query", INFO) != null) {
            describe(iq);
        } else if (stanza instanceof Message) {
            chat.add(name + (roles.containsKey(name) ? "" : " from outside") + " to " + roles.keySet());
        } else if (stanza instanceof Iq iq && iq.isRequest() && name != null && !ignoresRequests) {
            request(iq, name);
        }
    }

    private void join(Presence presence, String name) {
        joins.add(name);
        sessions.put(name, presence.from());
        Element request = presence.child("x", MUC);
        Element password = request == null ? null : request.child("password", MUC);
        boolean isNew = roles.isEmpty() && !config.containsKey("persistentroom");
        String affiliation = affiliations.getOrDefault(name, "none");
        if (refused.contains(name) || affiliation.equals("outcast")) {
            refuse(presence, Condition.FORBIDDEN);
        } else if (roles.containsKey(name)) {
            announce(name, Presence.Type.AVAILABLE);
        } else if (kind != Kind.STANDARD) {
            if (isNew || kind == Kind.SIMPLE || invited.contains(name)) {
                roles.put(name, isNew ? "moderator" : "participant");
                announce(name, Presence.Type.AVAILABLE);
            }
        } else if (isNew) {
            isLocked = true;
            affiliations.put(name, "owner");
            roles.put(name, "moderator");
            announce(name, Presence.Type.AVAILABLE, "201");
        } else if (isLocked) {
            refuse(presence, Condition.ITEM_NOT_FOUND);
        } else if (!Objects.equals(config.get("roomsecret"), password == null ? null : password.text())
                && config.containsKey("roomsecret")) {
            refuse(presence, Condition.NOT_AUTHORIZED);
        } else if (config.containsKey("membersonly") && affiliation.equals("none")) {
            refuse(presence, Condition.REGISTRATION_REQUIRED);
        } else {
            roles.put(name, affiliation.equals("owner") ? "moderator" : "participant");
            announce(name, Presence.Type.AVAILABLE);
        }
    }

    private void describe(Iq query) {
        boolean isPersistent = config.containsKey("persistentroom");
        if (!answersQueries) {
            refuse(query, Condition.SERVICE_UNAVAILABLE);
        } else if (roles.isEmpty() && !isPersistent) {
            refuse(query, Condition.ITEM_NOT_FOUND);
        } else {
            output.accept(query.result(Element.parse("<query xmlns='%s'><feature var='muc_%s'/></query>"
                    .formatted(INFO, isPersistent ? "persistent" : "temporary"))));
        }
    }

    private void invite(Jid user) {
        if (config.containsKey("membersonly")) {
            affiliations.put(user.local(), "member");
            if (announcesChanges) {
                roles.keySet()
                        .forEach(each -> tell(sessions.get(each), "<item affiliation='member' jid='" + user + "'/>"));
            }
        }
        tell(user, "<invite/>");
    }

    /** Sends a message from the room itself. Each content gets a MUC element of its own. */
    public void tell(Jid user, String... contents) {
        Element[] all = Stream.of(contents)
                .map(each -> Element.parse("<x xmlns='" + MUC + "#user'>" + each + "</x>"))
                .toArray(Element[]::new);
        output.accept(new Message(Message.Type.NORMAL, user, call, null, null, Payload.of(all)));
    }

    private void request(Iq iq, String sender) {
        Element query = iq.children().get(0);
        Element form = query.child("x", DataForm.NAMESPACE);
        Element item = query.child("item", MUC + "#admin");
        // Like Prosody, it accepts a change of a role only from an occupant.
        boolean isAbsent = item != null && item.attribute("role") != null && !roles.containsKey(sender);
        if (refusesRequests || isAbsent || !"owner".equals(affiliations.get(sender))) {
            refuse(iq, Condition.FORBIDDEN);
            return;
        }
        if (iq.type() == Iq.Type.GET && item != null) {
            Element.Builder list = Element.of("query", MUC + "#admin");
            affiliations.forEach((name, affiliation) -> {
                if (affiliation.equals(item.attribute("affiliation"))) {
                    list.child(Element.parse("<item xmlns='%s#admin' affiliation='%s' jid='%s@%s'/>"
                            .formatted(MUC, affiliation, name, iq.from().domain())));
                }
            });
            output.accept(iq.result(list.build()));
            return;
        }
        if (form != null) {
            isLocked = false;
            form.children()
                    .forEach(field -> config.put(
                            field.attribute("var").replace("muc#roomconfig_", ""),
                            field.children().get(0).text()));
        } else if (item.attribute("role") != null) {
            roles.put(item.attribute("nick"), item.attribute("role"));
            announce(item.attribute("nick"), Presence.Type.AVAILABLE);
        } else {
            String name = item.attribute("jid") == null
                    ? item.attribute("nick")
                    : Jid.of(item.attribute("jid")).local();
            String affiliation = item.attribute("affiliation");
            affiliations.put(name, affiliation);
            if (affiliation.equals("outcast")) {
                remove(name, "301");
            } else if (affiliation.equals("none") && config.containsKey("membersonly")) {
                remove(name, "321");
            } else if (roles.replace(name, affiliation.equals("owner") ? "moderator" : "participant") != null) {
                announce(name, Presence.Type.AVAILABLE);
            }
        }
        output.accept(iq.result());
    }

    public void remove(String name, String... codes) {
        if (roles.containsKey(name)) {
            announce(name, Presence.Type.UNAVAILABLE, codes);
            roles.remove(name);
            if (roles.isEmpty() && !config.containsKey("persistentroom")) {
                affiliations.clear();
                config.clear();
                isLocked = false;
            }
        }
    }

    /** Sends a participant its own presence. */
    private void announce(String name, Presence.Type type, String... codes) {
        StringBuilder user = new StringBuilder("<x xmlns='" + MUC + "#user'><item role='" + roles.get(name) + "'");
        if (kind == Kind.STANDARD) {
            user.append(" affiliation='" + affiliations.getOrDefault(name, "none") + "'");
        }
        user.append("/><status code='110'/>");
        List.of(codes).forEach(code -> user.append("<status code='" + code + "'/>"));
        output.accept(Presence.of(type, Jid.of(call + "/" + name), sessions.get(name), Element.parse(user + "</x>")));
    }

    private void refuse(Stanza stanza, Condition condition) {
        output.accept(StanzaError.of(condition).error(stanza));
    }
}
