package org.trestle.feature.calls.quality;

import java.security.SecureRandom;
import java.time.Duration;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;
import org.trestle.cluster.api.Binding;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.ConnectedPeer;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.IqHandler;
import org.trestle.xmpp.feature.IqRequest;

/** Stores a quality report if it is valid, within its rate limit, and from a participant of the call. Thread-safe. */
public final class QualityReportHandler implements IqHandler {
    public static final LimitedRate CALL_QUALITY_REPORTS = new LimitedRate(
            "call-quality-reports",
            RateLimit.oneEvery(Duration.ofSeconds(3), 20),
            "Call quality reports per account",
            "The report is refused.");

    private static final int MAX_NAME_CHARS = 160;

    private final FeatureServices services;
    private final LiveCallStore calls;
    private final CallQualityLog log;
    private final KeyedRateLimiter limiter;

    QualityReportHandler(FeatureServices services) {
        this.services = services;
        this.calls = new LiveCallStore(services.cluster(), services.timers()::now, new SecureRandom());
        this.log = new CallQualityLog(services.cluster().rpc(), services.timers()::now);
        this.limiter = new KeyedRateLimiter(CALL_QUALITY_REPORTS, services.timers()::nanos);
    }

    @Override
    public void handle(IqRequest request) {
        Jid from = request.iq().from();
        Binding binding = from instanceof FullJid full
                ? services.cluster().directory().binding(full.bareJid().toString(), full.resource())
                : null;
        ConnectedPeer client = binding == null ? null : services.endpoints().get(binding.session());
        if (from == null || client == null) {
            request.refuse(StanzaError.of(Condition.FORBIDDEN, "only a client of this server may send this report"));
            return;
        }
        String account = from.bare().toString();
        if (!limiter.tryAcquire(account)) {
            request.refuse(StanzaError.of(Condition.POLICY_VIOLATION, "too many reports; send one every 15 seconds"));
            return;
        }
        QualityReport report;
        try {
            report = QualityReport.parse(request.element());
        } catch (IllegalArgumentException invalid) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, String.valueOf(invalid.getMessage())));
            return;
        }
        // Finding a call by its ID scans all calls, which only a participant's first report needs.
        ParticipantQuality earlier = log.find(report.call(), account);
        LiveCall call = earlier == null
                ? calls.find(report.call())
                : calls.inSpace(earlier.participant().space());
        LiveCall.Member member = call == null || !call.id().equals(report.call())
                ? null
                : call.members().stream()
                        .filter(each -> each.account().equals(account))
                        .findFirst()
                        .orElse(null);
        if (call == null || member == null) {
            request.refuse(StanzaError.of(Condition.ITEM_NOT_FOUND, "you are not in this call"));
            return;
        }
        String name = member.name().substring(0, Math.min(member.name().length(), MAX_NAME_CHARS));
        String address = client.connectionPeer().host();
        log.add(
                new ParticipantQuality.Participant(call.id(), call.space(), call.started(), account, name, address),
                report);
        request.answer();
    }
}
