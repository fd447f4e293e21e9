package org.trestle.feature.calls;

import java.security.SecureRandom;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.feature.calls.live.GuestAdmissionStore;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.quality.CallQualityFeature;
import org.trestle.protocol.call.CallProtocol;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.component.ComponentNames;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ReachPolicy;
import org.trestle.xmpp.policy.BridgeGuestStore;

/** Opens to a guest its own call, the relays, the renewal of its ticket, and reports of the call's quality. Thread-safe. */
final class GuestReach implements ReachPolicy.Rule {
    private final ComponentNames components;
    private final GuestAdmissionStore spaceGuests;
    private final BridgeGuestStore bridgeGuests;
    private final LiveCallStore calls;

    GuestReach(FeatureServices services, SecureRandom random) {
        this.components = services.componentNames();
        this.spaceGuests = new GuestAdmissionStore(services.cluster().tables());
        this.bridgeGuests = new BridgeGuestStore(services.cluster());
        this.calls = new LiveCallStore(services.cluster(), services.timers()::now, random);
    }

    @Override
    public boolean opens(ReachPolicy.Attempt attempt) {
        return attempt.type() == PrincipalClass.GUEST
                && (isRequestForCall(attempt) || isOwnCall(attempt.from().bare().toString(), attempt.to()));
    }

    private static boolean isRequestForCall(ReachPolicy.Attempt attempt) {
        return switch (attempt.request()) {
            case ReachPolicy.RELAY_NAMESPACE, CallQualityFeature.NAMESPACE -> true;
            case CallProtocol.NAMESPACE -> attempt.element().equals("admit");
            default -> false;
        };
    }

    private boolean isOwnCall(String guest, Jid to) {
        if (components.domains().test(to.domain()) || !components.isCallBridge(to.domain())) {
            return false;
        }
        String space = spaceGuests.spaceOf(guest);
        if (space != null) {
            // A call keeps its ID when it moves to another bridge.
            LiveCall call = calls.inSpace(space);
            return call != null && call.id().equals(to.local());
        }
        // A guest that an administrator or an earlier release has created has no source, so each bridge decides.
        Jid source = bridgeGuests.sourceOf(guest);
        return source == null
                || source.equals(to.bare())
                || (source.local() == null && source.domain().equals(to.domain()));
    }
}
