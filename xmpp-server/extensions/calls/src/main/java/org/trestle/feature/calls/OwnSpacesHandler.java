package org.trestle.feature.calls;

import java.security.SecureRandom;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.calls.join.CallRates;
import org.trestle.feature.calls.live.AdmissionGrants;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceException;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.OwnSpaceStore;
import org.trestle.feature.qrcode.QrCodeText;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqRequest;

/** Handles the requests with which registered users manage their own spaces. Thread-safe. */
final class OwnSpacesHandler {
    /** The fields that an owner may set. Call IDs and URIs are scarce names, so only the operator chooses them. */
    private static final Map<String, MeetingSpaceField> ATTRIBUTES = Map.of(
            "name",
            MeetingSpaceField.NAME,
            "passcode",
            MeetingSpaceField.PASSCODE,
            "guests",
            MeetingSpaceField.NON_MEMBER_ACCESS,
            "waiting-room",
            MeetingSpaceField.WAITING_ROOM,
            "admit-users",
            MeetingSpaceField.ADMIT_USERS);

    private final FeatureServices services;
    private final OwnSpaceStore spaces;
    private final LiveCallStore calls;
    private final GuestPolicyStore policy;
    private final KeyedRateLimiter requests;

    OwnSpacesHandler(FeatureServices services, SecureRandom random) {
        this.services = services;
        this.spaces = new OwnSpaceStore(services.cluster().tables(), random);
        this.calls = new LiveCallStore(services.cluster(), services.timers()::now, random);
        this.policy = new GuestPolicyStore(services.cluster().tables());
        this.requests = new KeyedRateLimiter(CallRates.OWN_SPACE_REQUESTS, services.timers()::nanos);
    }

    void close() {
        spaces.close();
    }

    void list(IqRequest request) {
        String user = authorize(request);
        if (user == null) {
            return;
        }
        String invited = request.element().attribute("invitation");
        if (invited == null) {
            request.answer(listOf(user));
        } else {
            answerWithInvitation(request, user, invited);
        }
    }

    private void answerWithInvitation(IqRequest request, String user, String id) {
        MeetingSpace space = spaces.find(user, id);
        if (space == null) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "you have no such space"));
            return;
        }
        AdmissionGrants grants = new AdmissionGrants(space, policy.get(), space.admitsNonMembers(), false);
        Element.Builder invitation = grants.invitation();
        if (grants.link() != null) {
            String link = Objects.requireNonNullElse(request.element().attribute("origin"), "") + space.linkPath();
            invitation.attribute("link", link).attribute("qr", QrCodeText.rows(link));
        }
        request.answer(invitation.build());
    }

    void change(IqRequest request) {
        String user = authorize(request);
        if (user == null) {
            return;
        }
        try {
            perform(user, request.element())
                    .thenCompose(space -> spaces.awaitAppliedEverywhere())
                    .whenComplete((done, failure) -> {
                        if (failure == null) {
                            request.answer(listOf(user));
                        } else {
                            request.refuse(error(FailureCauses.cause(failure)));
                        }
                    });
        } catch (MeetingSpaceException refused) {
            request.refuse(error(refused));
        }
    }

    /** Returns the requester's bare JID, or refuses the request and returns null. */
    private @Nullable String authorize(IqRequest request) {
        String user = request.iq().from() instanceof FullJid from ? from.bare().toString() : null;
        if (user == null || !services.accounts().isRegistered(user)) {
            request.refuse(StanzaError.of(Condition.FORBIDDEN, "only registered users have spaces"));
            return null;
        }
        if (!requests.tryAcquire(user)) {
            request.refuse(StanzaError.of(Condition.POLICY_VIOLATION, "too many requests; wait a minute"));
            return null;
        }
        return user;
    }

    private CompletionStage<MeetingSpace> perform(String user, Element request) {
        String action = String.valueOf(request.attribute("action"));
        String id = Objects.requireNonNullElse(request.attribute("id"), "");
        Map<MeetingSpaceField, String> values = new EnumMap<>(MeetingSpaceField.class);
        ATTRIBUTES.forEach((name, field) -> {
            String value = request.attribute(name);
            if (value != null) {
                values.put(field, field.normalize(value));
            }
        });
        String name = values.get(MeetingSpaceField.NAME);
        if (name == null ? action.equals("add") : name.isEmpty()) {
            throw new MeetingSpaceException(ErrorCategory.INVALID, "a space needs a name; nothing was changed");
        }
        return switch (action) {
            case "add" -> spaces.add(user, values);
            case "set" -> spaces.change(user, id, values, "true".equals(request.attribute("new-link")));
            case "del" -> spaces.delete(user, id);
            default -> throw new MeetingSpaceException(ErrorCategory.INVALID, "the action must be add, set or del");
        };
    }

    private Element listOf(String user) {
        GuestPolicy rules = policy.get();
        List<MeetingSpace> all = spaces.list(user);
        // The spaces of the user's groups do not use up the user's quota.
        long quota = spaces.quota()
                + all.stream().filter(space -> !space.isOwnedBy(user)).count();
        Element.Builder list = Element.of("spaces", CallProtocol.NAMESPACE).attribute("quota", String.valueOf(quota));
        for (MeetingSpace space : all) {
            LiveCall call = calls.inSpace(space.id());
            list.child(Element.of("space", CallProtocol.NAMESPACE)
                    .attribute("id", space.id())
                    .attribute("name", space.displayName())
                    .attribute("call", space.get(MeetingSpaceField.CALL_ID))
                    .attribute("passcode", space.get(MeetingSpaceField.PASSCODE))
                    .attribute("of-group", space.get(MeetingSpaceField.OWNER_GROUP) == null ? null : "true")
                    .attribute("path", space.linkPath())
                    .attribute(
                            "link-works",
                            String.valueOf(
                                    new AdmissionGrants(space, rules, space.admitsNonMembers(), false).link() != null))
                    .attribute("guests", String.valueOf(space.admitsNonMembers()))
                    .attribute("waiting-room", String.valueOf(space.hasWaitingRoom()))
                    .attribute("admit-users", String.valueOf(space.admitsUsers()))
                    .attribute(
                            "participants",
                            String.valueOf(call == null ? 0 : call.members().size()))
                    .attribute(
                            "waiting",
                            String.valueOf(call == null ? 0 : call.seating().waiting()))
                    .build());
        }
        return list.build();
    }

    private static StanzaError error(Throwable cause) {
        if (!(cause instanceof MeetingSpaceException refused)) {
            return StanzaError.of(Condition.RESOURCE_CONSTRAINT, "the server could not confirm the change; try again");
        }
        Condition condition = switch (refused.category()) {
            case INVALID -> Condition.BAD_REQUEST;
            case MISSING -> Condition.ITEM_NOT_FOUND;
            case FORBIDDEN -> Condition.NOT_ALLOWED;
            case CONFLICT, BUSY -> Condition.RESOURCE_CONSTRAINT;
        };
        return StanzaError.of(condition, String.valueOf(refused.getMessage()));
    }
}
