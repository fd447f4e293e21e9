package org.trestle.feature.jitsi;

import java.util.Comparator;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/**
 * One installation of Jitsi Meet.
 *
 * @param domain the domain that participants log in to
 * @param rooms the domain of the meeting rooms
 * @param breweries the domain of the rooms in which video bridges report their status
 */
public record JitsiInstallation(String domain, String rooms, String breweries) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Returns an installation with the domain names of Jitsi's Debian packages or of its Docker images. */
    public static JitsiInstallation of(String domain, boolean docker) {
        return docker
                ? new JitsiInstallation(domain, "muc." + domain, "internal-muc." + domain)
                : new JitsiInstallation(domain, "conference." + domain, "internal.auth." + domain);
    }

    /** Returns the domain of the accounts of the focus and the video bridges. */
    public String serviceAccountDomain() {
        return "auth." + domain;
    }

    /** Returns the domain of recorders and transcribers under the name that Jitsi's packages or images use. */
    public String hiddenDomain() {
        return (equals(of(domain, true)) ? "hidden." : "recorder.") + domain;
    }

    /** Returns the domain on which guests log in anonymously when logins to {@link #domain} require an account. */
    public String guests() {
        return "guest." + domain;
    }

    /** Returns whether participants log in to this domain. */
    boolean hasParticipants(String at) {
        return at.equals(domain) || at.equals(guests());
    }

    /** Returns the account of Jicofo. */
    public BareJid focus() {
        return BareJid.of("focus@" + serviceAccountDomain());
    }

    /** Returns Jicofo's newest session, or null if it has none. Older sessions may be dead but still bound. */
    @Nullable
    Binding focusSession(ClusterSessionDirectory directory) {
        return directory.bindings(focus().toString()).stream()
                .max(Comparator.comparingLong(Binding::index))
                .orElse(null);
    }

    /** Returns the address at which clients reach Jicofo, independent of its session. */
    public String alias() {
        return "focus." + domain;
    }

    /** Returns the domain of a Jitsi service, such as {@code polls.example.com} for the label {@code polls}. */
    public String service(String label) {
        return label + "." + domain;
    }

    /**
     * Returns whether the user is one of Jitsi's own programs: the focus, a video bridge, or a recorder or transcriber.
     * Recorders and transcribers log in to a domain whose users are hidden by Jitsi clients.
     */
    public boolean isServiceAccount(Jid user) {
        return hasServiceAccounts(user.domain());
    }

    /**
     * Returns whether Jitsi's own programs (the focus, video bridges, recorders and transcribers) log in to the domain
     * {@code at}.
     */
    public boolean hasServiceAccounts(String at) {
        return at.equals(serviceAccountDomain()) || at.equals("recorder." + domain) || at.equals("hidden." + domain);
    }

    /** Returns whether the user is a service account that owns every room. Recorders and transcribers do not. */
    boolean isAdministrator(Jid user) {
        return user.domain().equals(serviceAccountDomain());
    }

    public boolean isFocus(Jid user) {
        return user.bare().equals(focus());
    }

    /**
     * Returns whether this domain hosts meetings. Each tenant has its own domain, such as
     * {@code conference.tenant.example.com}.
     */
    boolean hasMeetings(String at) {
        if (at.equals(rooms)) {
            return true;
        }
        // A tenant's domain has the tenant's name after the first label of the room domain, as in
        // conference.tenant.example.com. The variable "label" is the length of that first label, including its dot.
        int label = rooms.length() - domain.length();
        return at.length() > rooms.length() + 1
                && at.endsWith("." + domain)
                && at.startsWith(rooms.substring(0, label))
                && at.lastIndexOf('.', at.length() - domain.length() - 2) == label - 1;
    }

    /** Returns the JID of the meeting with this name, or null if the name is invalid. */
    public @Nullable BareJid meeting(String name, String tenant) {
        String at =
                tenant.isEmpty() ? rooms : rooms.substring(0, rooms.length() - domain.length()) + tenant + "." + domain;
        return Jid.parseWithEncodedTenant(name + "@" + at) instanceof BareJid room ? room : null;
    }

    /** Returns the tenant of a meeting domain, or an empty string if it has none. */
    public String tenant(String at) {
        return at.equals(rooms)
                ? ""
                : at.substring(rooms.length() - domain.length(), at.length() - domain.length() - 1);
    }

    /**
     * Returns the JID of the room that accompanies a meeting on a service's domain, such as the meeting's lobby. For a
     * tenant's meeting, the localpart starts with the tenant in brackets.
     */
    public BareJid companionRoom(BareJid meeting, String label) {
        String tenant = tenant(meeting.domain());
        boolean plain = tenant.isEmpty() && !meeting.local().startsWith("[");
        return BareJid.of((plain ? "" : "[" + tenant + "]") + meeting.local() + "@" + service(label));
    }

    /**
     * The inverse of {@link #companionRoom}: returns the meeting to which a room on a service's domain, such as a
     * lobby, belongs. Returns null if the room's name is invalid.
     */
    public @Nullable BareJid meeting(BareJid companionRoom) {
        String name = companionRoom.local();
        int end = name.startsWith("[") ? name.indexOf(']') : -1;
        return end < 0 ? meeting(name, "") : meeting(name.substring(end + 1), name.substring(1, end));
    }

    /** Returns the room in which video bridges report their status. */
    public BareJid brewery() {
        return brewery("jvb");
    }

    /** Returns the room in which the instances of a program, such as {@code jibri}, report their status. */
    public BareJid brewery(String program) {
        return BareJid.of(program + "brewery@" + breweries);
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(rooms);
            out.writeUTF(breweries);
        });
    }

    static JitsiInstallation decode(Row row) {
        return FORMAT.read(row.value(), in -> new JitsiInstallation(row.key(), in.readUTF(), in.readUTF()));
    }
}
