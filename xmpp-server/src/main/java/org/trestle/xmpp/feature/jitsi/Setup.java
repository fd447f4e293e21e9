package org.trestle.xmpp.feature.jitsi;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Row;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;

/**
 * One installation of Jitsi Meet.
 *
 * @param domain that people log in to
 * @param rooms the domain of its meetings
 * @param breweries the domain of the rooms in which bridges report themselves
 */
public record Setup(String domain, String rooms, String breweries) {
    private static final ByteFormat FORMAT = new ByteFormat(1);

    /** As Jitsi's packages for Debian name the parts, or its images for Docker. */
    public static Setup of(String domain, boolean docker) {
        return docker
                ? new Setup(domain, "muc." + domain, "internal-muc." + domain)
                : new Setup(domain, "conference." + domain, "internal.auth." + domain);
    }

    /** Where the accounts of focus and bridges are. */
    public String helpers() {
        return "auth." + domain;
    }

    /** Where people log in without an account when {@link #domain} wants one. */
    public String guests() {
        return "guest." + domain;
    }

    /** Whether people log in to this domain. */
    boolean hasPeople(String at) {
        return at.equals(domain) || at.equals(guests());
    }

    /** The account of Jicofo. */
    public BareJid focus() {
        return BareJid.of("focus@" + helpers());
    }

    /** Where clients find Jicofo, whoever it is. */
    public String alias() {
        return "focus." + domain;
    }

    /** The address of a service. */
    public String service(String label) {
        return label + "." + domain;
    }

    /** Focus, bridges, and the browsers that record or write along, which have a domain that clients do not show. */
    public boolean isHelper(Jid who) {
        return hasHelpers(who.domain());
    }

    /** Whether the accounts of this domain are helpers. */
    boolean hasHelpers(String at) {
        return at.equals(helpers()) || at.equals("recorder." + domain) || at.equals("hidden." + domain);
    }

    public boolean isFocus(Jid who) {
        return who.bare().equals(focus());
    }

    /** Whether meetings are at this domain: each tenant has one of his own, such as {@code conference.tenant.example.com}. */
    boolean hasMeetings(String at) {
        if (at.equals(rooms)) {
            return true;
        }
        int label = rooms.length() - domain.length(); // with its dot
        return at.length() > rooms.length() + 1
                && at.endsWith("." + domain)
                && at.startsWith(rooms.substring(0, label))
                && at.lastIndexOf('.', at.length() - domain.length() - 2) == label - 1;
    }

    /** The meeting of this name; null when it is no name. */
    @Nullable
    BareJid meeting(String name, String tenant) {
        String at =
                tenant.isEmpty() ? rooms : rooms.substring(0, rooms.length() - domain.length()) + tenant + "." + domain;
        return Jid.parse(name + "@" + at) instanceof BareJid room ? room : null;
    }

    /** Whose the meetings at this domain are; empty when they are no tenant's. */
    String tenant(String at) {
        return at.equals(rooms)
                ? ""
                : at.substring(rooms.length() - domain.length(), at.length() - domain.length() - 1);
    }

    /** The room of this meeting at the address of a service; that of a tenant's begins with its name in brackets. */
    public BareJid beside(BareJid meeting, String label) {
        String tenant = tenant(meeting.domain());
        boolean plain = tenant.isEmpty() && !meeting.local().startsWith("[");
        return BareJid.of((plain ? "" : "[" + tenant + "]") + meeting.local() + "@" + service(label));
    }

    /** The meeting that such a room belongs to; null when its name is none. */
    public @Nullable BareJid meeting(BareJid beside) {
        String name = beside.local();
        int end = name.startsWith("[") ? name.indexOf(']') : -1;
        return end < 0 ? meeting(name, "") : meeting(name.substring(end + 1), name.substring(1, end));
    }

    /** Where bridges report themselves. */
    public BareJid brewery() {
        return BareJid.of("jvbbrewery@" + breweries);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(rooms);
            out.writeUTF(breweries);
        });
    }

    static Setup decode(Row row) {
        return FORMAT.read(row.value(), in -> new Setup(row.key(), in.readUTF(), in.readUTF()));
    }
}
