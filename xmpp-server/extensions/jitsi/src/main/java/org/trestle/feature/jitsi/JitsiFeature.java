package org.trestle.feature.jitsi;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.jitsi.token.TokenAccessPolicy;
import org.trestle.feature.jitsi.token.TokenRoomRules;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.DiscoInfo;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.ImplementedSpecification;

/** The server side of Jitsi Meet. It is active for the installations in {@link JitsiInstallations}. */
public final class JitsiFeature implements Feature {
    private final MucFeature muc;
    private final List<JitsiService> services;
    private volatile Map<String, RoomRules> byDomain = Map.of();

    /** Creates the feature. {@code muc} must be installed before this feature. */
    public JitsiFeature(MucFeature muc, List<JitsiService> services) {
        this.muc = muc;
        this.services = List.copyOf(services);
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification(
                "Jitsi Meet", "Rooms and services for its clients, focus and bridges", "2026-08");
    }

    /**
     * Returns an empty list, because Jitsi Meet's protocol has no specification. The implementation follows the
     * behavior of Jitsi's own programs.
     */
    @Override
    public List<ImplementedSpecification> implemented() {
        return List.of();
    }

    @Override
    public void install(FeatureContext context) {
        Tables tables = context.services().cluster().tables();
        Rooms rooms = muc.rooms();
        JitsiInstallations installations = new JitsiInstallations(tables);
        JitsiServiceContext meetings = new JitsiServiceContext(context, rooms, installations);
        services.forEach(each -> each.start(meetings));
        rooms.rules(domain -> rules(installations, domain));
        TokenAccessPolicy tokens = new TokenAccessPolicy(context.services());
        context.route().filter(new UnauthorizedSenderFilter(installations, services, rooms, tokens));
        context.reach()
                .add(new VisitorReach(
                        installations,
                        services,
                        rooms,
                        context.services().cluster().directory()));
        JitsiServiceDispatcher dispatcher = new JitsiServiceDispatcher(meetings, services, context.router());
        FocusFailover failover = new FocusFailover(context, rooms, installations);
        context.untilClosed(failover::close);
        List<RoomRules> inMeetings =
                new ArrayList<>(List.of(failover, new JingleSessionTracker(context.services(), rooms, failover)));
        services.forEach(each -> inMeetings.add(each.inMeetings()));
        context.untilClosed(installations.follow(
                () -> byDomain = rules(installations, tables, rooms, tokens, inMeetings, dispatcher)));
        context.markEssential(account -> installations.all().stream().anyMatch(each -> each.isServiceAccount(account)));
        context.reserveDomains(domain -> installations.all().stream()
                .anyMatch(each -> each.hasServiceAccounts(domain)
                        || (each.domain().equals(domain) && TokenSettings.of(tables, domain) != null)));
        context.useShortResumption(account -> installations.all().stream()
                .anyMatch(each -> each.isServiceAccount(account) || each.hasParticipants(account.domain())));
        context.useUrlHosts(domain -> installations.all().stream().anyMatch(each -> each.hasParticipants(domain)));
        context.discovery().identities(domain -> identities(installations.at(domain)));
        context.serve(
                "focus",
                AccessRule.LOCAL.costing(RequestCost.MEMORY),
                new JicofoAddressProxy(
                        installations, context.services().cluster().directory(), context.router(), failover, services));
        context.serve("jitsi", AccessRule.LOCAL.costing(RequestCost.REPLICATED_WRITE), dispatcher);
        context.beforeBindResult(newcomer -> installations.at(newcomer.domain()) == null
                ? List.of()
                : List.of(welcome(context.discovery().server(newcomer.domain()), newcomer)));
    }

    /**
     * Builds a message with the service discovery information of a new client's domain, so that the client need not
     * request it. The message contains the domain's identities, and the features of the domain and its services.
     */
    private Message welcome(DiscoInfo domain, FullJid newcomer) {
        Set<String> features = new TreeSet<>(domain.features());
        for (JitsiService each : services) {
            RoomRules own = each.ownRooms();
            features.addAll(own == null ? List.of() : own.features());
        }
        return Message.of(
                Message.Type.NORMAL,
                Jid.of(newcomer.domain()),
                newcomer,
                new DiscoInfo(domain.identities(), features, domain.forms()).query(null));
    }

    /** Returns the meeting that a room of the installation belongs to, or null. */
    private TokenRoomRules.@Nullable Meeting meeting(JitsiInstallation installation, BareJid room) {
        BareJid meeting = room;
        for (JitsiService each : services) {
            if (room.domain().equals(installation.service(each.label()))) {
                meeting = each.meeting(room);
            }
        }
        if (meeting == null || !installation.hasMeetings(meeting.domain())) {
            return null;
        }
        String tenant = installation.tenant(meeting.domain());
        return new TokenRoomRules.Meeting(meeting, tenant.isEmpty() ? installation.domain() : tenant);
    }

    private Map<String, RoomRules> rules(
            JitsiInstallations installations,
            Tables tables,
            Rooms rooms,
            TokenAccessPolicy access,
            List<RoomRules> inMeetings,
            JitsiServiceDispatcher dispatcher) {
        Map<String, RoomRules> all = new HashMap<>();
        for (JitsiInstallation installation : installations.all()) {
            RoomRules tokens = new TokenRoomRules(
                    installation.domain(),
                    installation::isServiceAccount,
                    room -> meeting(installation, room),
                    access,
                    rooms);
            List<RoomRules> more = new ArrayList<>(List.of(tokens));
            more.addAll(inMeetings);
            all.put(installation.rooms(), new MeetingRules(installation, tables, rooms, more, installation::isFocus));
            all.put(installation.breweries(), new BreweryRules(installation));
            for (JitsiService each : services) {
                RoomRules own = each.ownRooms();
                if (own != null) {
                    all.put(
                            installation.service(each.label()),
                            new MeetingRules(
                                    installation,
                                    tables,
                                    rooms,
                                    serviceRoomRules(each, own, tokens, inMeetings, dispatcher),
                                    user -> !each.hasMeetings() || installation.isFocus(user)));
                }
            }
        }
        return all;
    }

    /**
     * Returns the rules for the rooms on a Jitsi service's domain, such as lobbies and breakout rooms. A user's
     * affiliation in these rooms comes from the main meeting room, not from the user's token.
     */
    private List<RoomRules> serviceRoomRules(
            JitsiService service,
            RoomRules own,
            RoomRules tokens,
            List<RoomRules> inMeetings,
            JitsiServiceDispatcher dispatcher) {
        RoomRules common = new RoomRules() {
            @Override
            public @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
                return tokens.checkNickname(room, nick, user);
            }

            @Override
            public byte[] presence(BareJid room, Jid user, byte[] content) {
                return tokens.presence(room, user, content);
            }

            @Override
            public boolean handleServiceMessage(Message message, ConnectedPeer sender) {
                dispatcher.handle(message, Objects.requireNonNull(message.to()), sender);
                return true;
            }
        };
        List<RoomRules> all = new ArrayList<>(List.of(common, own));
        if (service.hasMeetings()) {
            all.addAll(inMeetings);
        }
        return all;
    }

    private @Nullable RoomRules rules(JitsiInstallations installations, String domain) {
        Map<String, RoomRules> now = byDomain;
        RoomRules known = now.get(domain);
        JitsiInstallation ofTenant = known == null && !now.isEmpty() ? installations.ofMeetings(domain) : null;
        return ofTenant == null ? known : now.get(ofTenant.rooms());
    }

    private List<DiscoInfo.Identity> identities(@Nullable JitsiInstallation installation) {
        List<DiscoInfo.Identity> all = new ArrayList<>();
        for (JitsiService each : services) {
            if (installation != null && each.type() != null && each.isAnnounced(installation)) {
                all.add(new DiscoInfo.Identity(
                        "component", Objects.requireNonNull(each.type()), installation.service(each.label())));
            }
        }
        return all;
    }
}
