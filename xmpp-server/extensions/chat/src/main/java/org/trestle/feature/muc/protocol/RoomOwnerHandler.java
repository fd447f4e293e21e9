package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomEvent;
import org.trestle.feature.muc.model.RoomEvent.Reconfigured;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.feature.muc.store.RoomCreationSettings;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.feature.muc.store.RoomUpdate;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Handles owner requests: configuring and destroying a room (XEP-0045 10.1, 10.2, 10.9). */
final class RoomOwnerHandler {
    private final RoomStore store;
    private final InviteAndAffiliationMessages notices;
    private final RoomPresenceHandler presenceHandler;
    private final RoomAdminHandler adminHandler;

    RoomOwnerHandler(
            RoomStore store,
            InviteAndAffiliationMessages notices,
            RoomPresenceHandler presenceHandler,
            RoomAdminHandler adminHandler) {
        this.store = store;
        this.notices = notices;
        this.presenceHandler = presenceHandler;
        this.adminHandler = adminHandler;
    }

    private static Room owned(LiveRoom live, Jid requester) throws RoomException {
        Room room = RoomPresenceHandler.room(live);
        RoomException.when(
                room.affiliation(requester) != Affiliation.OWNER,
                Condition.FORBIDDEN,
                "only owners of this room may do this");
        return room;
    }

    Element form(LiveRoom live, Jid requester) throws RoomException {
        RoomRules rules = store.rules(live);
        return Element.of("query", MucElements.OWNER)
                .child(RoomConfigForm.of(
                                owned(live, requester),
                                rules.areMeetings(),
                                store.archive().isSupported(live),
                                rules.fields(live.address()))
                        .element())
                .build();
    }

    /** Handles a configuration form or a destroy request. Returns null if nothing changes. */
    @Nullable
    Change set(LiveRoom live, Element query, Jid requester, List<Message> outgoing) throws RoomException {
        Room room = owned(live, requester);
        Element destroy = query.child("destroy", MucElements.OWNER);
        if (destroy != null) {
            Element.Builder more = Element.of("destroy", MucElements.USER).attribute("jid", destroy.attribute("jid"));
            for (Element child : destroy.children()) {
                if (child.name().equals("reason") || child.name().equals("password")) {
                    more.child(child.name(), child.text());
                }
            }
            return presenceHandler.destroy(live, room, more.build());
        }
        Element x = query.child("x", DataForm.NAMESPACE);
        DataForm form = RoomException.ifNull(
                x == null ? null : DataForm.read(x),
                Condition.BAD_REQUEST,
                "the request must contain a configuration form or a destroy element");
        if (form.type() == DataForm.Type.CANCEL) {
            return room.locked()
                    ? presenceHandler.destroy(
                            live, room, Element.of("destroy", MucElements.USER).build())
                    : null;
        }
        Room now = RoomConfigForm.read(form, room, store.archive().isSupported(live));
        RoomRules rules = store.rules(live);
        for (String owner : room.affiliations().keySet()) {
            if (rules.isRequired(Jid.of(owner))) {
                // A user that the meeting depends on, such as the Jitsi focus, stays an owner even if the form omits
                // it.
                now = now.with(owner, Affiliation.OWNER);
            }
        }
        if (rules.areMeetings()) {
            now = now.with(now.config().forMeeting()).with(RoomPrivacySettings.DEFAULT);
        }
        if (now.config().persistent()
                && !room.config().persistent()
                && store.limits().isTemporary(requester)) {
            // Anonymous users and guests may not make a room persistent. Ignore that setting instead of refusing the
            // whole form, because some clients request persistence for every room that they create.
            now = RoomUpdate.temporary(now);
        }
        store.limits().checkAffiliations(live, requester, room, now);
        outgoing.addAll(notices.affiliations(live, room, now, requester));
        return configure(live, room, now, requester);
    }

    /** Creates a persistent room for an operator, from the defaults of new rooms and these settings. */
    Change create(LiveRoom live, @Nullable BareJid owner, Map<String, String> settings) throws RoomException {
        RoomException.when(
                live.room() != null, Condition.CONFLICT, "this room exists already; \"xmpp room set\" changes it");
        RoomCreationSettings.Defaults defaults = store.limits().creationDefaults();
        Room initial = new Room(
                defaults.config().temporary(),
                RoomPrivacySettings.DEFAULT,
                owner == null ? Map.of() : Map.of(owner.toString(), Affiliation.OWNER),
                true,
                UUID.randomUUID().toString(),
                null,
                Change.ABSENT,
                defaults.archived());
        Map<String, String> persistent = new HashMap<>(settings);
        persistent.put("persistentroom", "1");
        Change.Builder change = Change.of();
        store.create(change, live, configureForOperator(live, initial, persistent));
        return change.build();
    }

    /** Configures a room for an operator, who has an owner's rights. */
    Change configure(LiveRoom live, Map<String, String> settings) throws RoomException {
        return configureForOperator(live, RoomPresenceHandler.room(live), settings);
    }

    private Change configureForOperator(LiveRoom live, Room before, Map<String, String> settings) throws RoomException {
        RoomException.when(store.rules(live).areMeetings(), Condition.NOT_ALLOWED, "Jitsi Meet manages this room");
        Room now = RoomConfigForm.read(
                RoomConfigForm.submitted(settings), before, store.archive().isSupported(live));
        RoomException.when(
                !now.config().persistent() && live.occupants().isEmpty(),
                Condition.NOT_ALLOWED,
                "an empty room cannot be temporary; \"xmpp room destroy\" deletes it");
        if (!now.config().persistent()) {
            live.snapshot().requireAtLeast(1);
        }
        return configure(live, before, now, live.address());
    }

    /** @param by the owner, or the room's own address for an operator */
    private Change configure(LiveRoom live, Room before, Room now, Jid by) throws RoomException {
        Change.Builder change = Change.of();
        if (now.config().persistent() && !before.config().persistent()) {
            if (!by.equals(live.address())) {
                store.limits().checkPersistentRooms(live, by);
            }
            RoomMemoryQuotaCalculator.setCreator(change, live.address(), by);
        }
        store.put(change, live, now);
        List<RoomEvent> events = new ArrayList<>();
        List<Integer> codes = new ArrayList<>(List.of(104));
        if (before.config().nonAnonymous() != now.config().nonAnonymous()) {
            codes.add(now.config().nonAnonymous() ? 172 : 173);
        }
        if (!before.locked()) {
            events.add(new Reconfigured(codes));
        }
        boolean membersOnly = now.config().membersOnly();
        if (before.config().membersOnly() != membersOnly) {
            List<Element> notifications = store.rules(live).onMembersOnlyChanged(change, live.address(), membersOnly);
            live.occupants().stream()
                    .filter(each -> each.jid().equals(by))
                    .findFirst()
                    .ifPresent(occupant ->
                            notifications.forEach(each -> events.add(RoomEvent.notification(now, occupant, each))));
        }
        adminHandler.apply(change, live, before, now, events);
        RoomAdminHandler.newModerators(before, now)
                .forEach(each -> store.rules(live).onPromoted(change, live.address(), by, each));
        // After a change of the privacy settings, publish the list of events even if it is empty. When the nodes apply
        // this write, they broadcast which occupants have become visible or hidden.
        if (!events.isEmpty() || !now.privacy().equals(before.privacy())) {
            store.publish(change, live, events);
        }
        return change.build();
    }
}
