package org.trestle.feature.jitsi;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.Principal;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.jitsi.token.TokenAccessPolicy;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.session.UserSession;

/**
 * Gives the Jitsi services (such as polls or the lobby) access to the rooms, lets them store data per meeting, and
 * sends their messages to participants. Thread-safe.
 */
public final class JitsiServiceContext {
    private final FeatureContext context;
    private final Rooms rooms;
    private final JitsiInstallations installations;
    private final ParticipantQuota quota = new ParticipantQuota();
    private final List<MeetingData> allData = new CopyOnWriteArrayList<>();

    JitsiServiceContext(FeatureContext context, Rooms rooms, JitsiInstallations installations) {
        this.context = context;
        this.rooms = rooms;
        this.installations = installations;
        context.untilClosed(context.services().cluster().directory().listen(quota));
    }

    public Rooms rooms() {
        return rooms;
    }

    public JitsiInstallations installations() {
        return installations;
    }

    public Tables tables() {
        return context.services().cluster().tables();
    }

    /** Returns whether the switch is on for the installation of this room. */
    public boolean isOn(JitsiSwitch option, BareJid room) {
        JitsiInstallation installation = installation(room);
        return installation != null && option.isOn(tables(), installation);
    }

    public TokenAccessPolicy access() {
        return new TokenAccessPolicy(context.services());
    }

    /** Returns the session of a participant who is connected to this node, or null. */
    public @Nullable UserSession session(Jid participant) {
        return context.services().localSession(participant) instanceof UserSession session ? session : null;
    }

    /** See {@link FeatureContext#issueCredentials}. */
    public void issueCredentials(String serviceType, IqHandler issuer) {
        context.issueCredentials(serviceType, issuer);
    }

    /** Returns whether this is a registered account that may log in. */
    public boolean isActiveAccount(String jid) {
        Accounts accounts = context.services().accounts();
        return accounts.isRegistered(jid) && !accounts.status(jid).isBlocked(timers().now());
    }

    /** Returns whether the client session of a present or former occupant still exists. */
    public boolean isOnline(Occupant occupant) {
        return context
                .services()
                .cluster()
                .directory()
                .bindings(occupant.jid().bare().toString())
                .stream()
                .anyMatch(each -> each.session().equals(occupant.session()));
    }

    public Timers timers() {
        return context.services().timers();
    }

    /** Returns the media relays and other external services that are advertised to clients. */
    public ExtDiscoServiceProvider services(Jid participant) {
        ExtDiscoServiceProvider services = context.services().services();
        return context.services().isOutside(participant) ? services.outside() : services;
    }

    /** Returns the reference to the login with which the participant's TURN credentials end. */
    public String loginReference(Jid participant) {
        return context.services().loginReference(participant);
    }

    public Principal relayPayer(Jid participant) {
        return context.services().principalOf(participant);
    }

    /**
     * Creates the per-meeting storage with this name. The listener is called on every node when the data of a meeting
     * changes.
     */
    public MeetingData data(String name, MeetingData.Listener changed) {
        MeetingData data = new MeetingData(context.services().cluster().tables(), rooms, name, quota);
        context.untilClosed(data.follow(changed));
        allData.add(data);
        return data;
    }

    /** Returns the size of the largest record that a service has stored for this meeting. */
    int largestRecordBytes(BareJid room) {
        int largest = 0;
        for (MeetingData each : allData) {
            largest = Math.max(largest, each.bytes(room));
        }
        return largest;
    }

    /** Like {@link #data}, for a JSON object. */
    public JsonMeetingData json(String name, JsonMeetingData.Listener changed) {
        return new JsonMeetingData(data(
                name,
                (room, before, after) ->
                        changed.changed(room, JsonMeetingData.read(before), JsonMeetingData.read(after))));
    }

    /**
     * Returns the installation of a meeting or of a room on a service's domain, or null if the installation has been
     * disabled.
     */
    public @Nullable JitsiInstallation installation(BareJid room) {
        JitsiInstallation ofMeeting = installations.ofMeetings(room.domain());
        return ofMeeting == null
                ? installations.at(room.domain().substring(room.domain().indexOf('.') + 1))
                : ofMeeting;
    }

    /** Builds a message from a service's domain to the real JID of an occupant. */
    public List<Stanza> message(JitsiService from, BareJid room, Occupant to, Element content) {
        JitsiInstallation installation = installation(room);
        return installation == null
                ? List.of()
                : List.of(
                        Message.of(Message.Type.NORMAL, Jid.of(installation.service(from.label())), to.jid(), content));
    }

    /**
     * Sends a message to the matching occupants that are connected to this node. Use it from a listener that runs on
     * every node, so that each occupant receives the message exactly once.
     */
    public void send(JitsiService from, BareJid room, Predicate<Occupant> recipient, Element content) {
        for (Occupant each : rooms.occupants(room)) {
            ConnectedPeer here = recipient.test(each) ? endpoint(each) : null;
            if (here != null) {
                List<Stanza> stanzas = message(from, room, each, content);
                here.runLater(() -> stanzas.forEach(stanza -> here.deliver(stanza, null)));
            }
        }
    }

    /** Sends a message to one occupant on any node. */
    public void send(JitsiService from, BareJid room, Occupant recipient, Element content) {
        message(from, room, recipient, content).forEach(each -> context.router().route(each, null));
    }

    private @Nullable ConnectedPeer endpoint(Occupant occupant) {
        return context.services().delivery().connectors().endpointHere(occupant.peerSession());
    }
}
