package org.trestle.feature.calls.quality;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.reachability.LatestExternalCheckResults;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.feature.reachability.ParticipantEvidence;
import org.trestle.feature.reachability.ReachabilityReportStore;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.HealthCheckCategory;

/**
 * Evaluates what the browsers of participants outside the firewall have reported about their calls. The network of one
 * participant may be at fault, so a report from one address weighs less than reports from several.
 */
public final class ParticipantReportCheck implements ParticipantEvidence {
    private static final Set<HealthCheckCategory> MEDIA = Set.of(HealthCheckCategory.MEDIA);
    private static final String REMEDY =
            "\"call quality\" shows these calls; to test the firewall, run \"probe ticket\", "
                    + "and then the command that it prints on a machine outside";

    /** Browsers report every 15 s, so reports that are at most this far apart describe the same time. */
    private static final Duration CONCURRENT = Duration.ofSeconds(30);

    /** The least recently updated record is first. */
    private final List<ParticipantQuality> participants;

    private final Instant now;
    private final Instant oldest;

    private ParticipantReportCheck(
            List<ParticipantQuality> all, Predicate<InetAddress> isOutside, Instant now, Duration lifetime) {
        Instant since = now.minus(lifetime);
        this.now = now;
        this.oldest = since;
        this.participants = all.stream()
                .filter(each -> !each.updated().isBefore(since))
                .filter(each -> {
                    InetAddress address = NetUtil.createInetAddressFromIpAddressString(
                            each.participant().address());
                    return address != null && !address.isAnyLocalAddress() && isOutside.test(address);
                })
                .toList();
    }

    /** Starts to collect the reports from all nodes. */
    public static Query query(ReachabilityReportStore.Dependencies parts) {
        CompletionStage<CallQualityLog.Collected> reports = CallQualityLog.collect(parts.cluster());
        return () -> new ParticipantReportCheck(
                Await.done(reports, ReachabilityReportStore.QUERY_TIMEOUT).participants(),
                parts.traffic()::isOutside,
                parts.clock().get(),
                parts.config().lifetime());
    }

    @Override
    @Nullable
    public String mediaThrough(String host, int port, boolean udp) {
        Set<String> names = Set.of(host + ":" + port, "[" + host + "]:" + port);
        List<ParticipantQuality> users = withMedia(media -> names.contains(media.relay())
                && (udp
                        ? media.transport() == MediaTransport.RELAY_UDP
                        : media.transport().isOverTcp()));
        return users.isEmpty() ? null : describe(users);
    }

    @Override
    public List<DiagnosticFinding> findings(LatestExternalCheckResults tests) {
        List<DiagnosticFinding> found = new ArrayList<>();
        List<ParticipantQuality> served = withMedia(media -> true);
        if (!served.isEmpty()) {
            found.add(DiagnosticFinding.verified(Layer.NETWORK, Set.of(), "media has reached " + describe(served)));
        }
        Instant tested = lastSuccessfulTest(tests);
        withoutMedia(tested, lastMedia(served)).ifPresent(found::add);
        withoutUdp(tested).ifPresent(found::add);
        List<ParticipantQuality> lossy = served.stream()
                .filter(each -> each.total().lossPercent().reaches(ParticipantQuality.POOR_LOSS_PERCENT))
                .toList();
        if (hasSeveralAddresses(lossy) && 2 * lossy.size() > served.size()) {
            found.add(
                    new DiagnosticFinding(
                            Layer.NETWORK,
                            Set.of(),
                            "most outside participants lose 5 % or more of their media packets: " + describe(lossy),
                            "check the site's internet connection and the load of the relays; \"call quality\" shows these calls"));
        }
        return found;
    }

    /** Reports the participants whose media never connected. It is only a warning if others have had media since. */
    private Optional<DiagnosticFinding> withoutMedia(Instant tested, Instant lastMedia) {
        List<ParticipantQuality> failed = participants.stream()
                .filter(each -> each.total().rating() == ParticipantQuality.Rating.FAILED)
                .filter(each -> each.updated().isAfter(tested))
                .toList();
        if (failed.isEmpty()) {
            return Optional.empty();
        }
        List<ParticipantQuality> latest = failed.stream()
                .filter(each -> each.updated().isAfter(lastMedia.plus(CONCURRENT)))
                .toList();
        String description = "no media has reached " + describe(failed);
        return Optional.of(
                latest.isEmpty() || hasSeveralAddresses(latest)
                        ? new DiagnosticFinding(Layer.NETWORK, latest.isEmpty() ? Set.of() : MEDIA, description, REMEDY)
                        : DiagnosticFinding.notVerified(Layer.NETWORK, MEDIA, description, REMEDY));
    }

    /** Reports the participants who had to use TCP, unless UDP has worked since. */
    private Optional<DiagnosticFinding> withoutUdp(Instant tested) {
        Instant lastUdp = lastMedia(withMedia(media -> !media.transport().isOverTcp()));
        List<ParticipantQuality> overTcp = withMedia(media -> media.transport().isOverTcp()
                && media.at().isAfter(tested)
                && media.at().isAfter(lastUdp.plus(CONCURRENT)));
        if (overTcp.isEmpty()) {
            return Optional.empty();
        }
        String description = "a firewall may block UDP: only TCP has carried media to " + describe(overTcp);
        return Optional.of(
                hasSeveralAddresses(overTcp)
                        ? DiagnosticFinding.notVerified(Layer.NETWORK, MEDIA, description, REMEDY)
                        : new DiagnosticFinding(Layer.NETWORK, Set.of(), description, REMEDY));
    }

    /** Returns when a test last found the UDP ports of all relays open. Such a test outdates earlier complaints. */
    private Instant lastSuccessfulTest(LatestExternalCheckResults tests) {
        return tests.about(Subject.RELAY_RANGE).stream()
                .map(LatestExternalCheckResults.Reported::report)
                .filter(received -> received.report().checks().stream()
                        .filter(check -> check.subject() == Subject.TURN_UDP || check.subject() == Subject.RELAY_RANGE)
                        .allMatch(check -> check.outcome() == CheckOutcome.VERIFIED))
                .map(received -> now.minus(received.age()))
                .max(Comparator.naturalOrder())
                .orElse(Instant.EPOCH);
    }

    private List<ParticipantQuality> withMedia(Predicate<ParticipantQuality.Media> condition) {
        return participants.stream()
                .filter(each ->
                        each.media() != null && !each.media().at().isBefore(oldest) && condition.test(each.media()))
                .toList();
    }

    private static Instant lastMedia(List<ParticipantQuality> some) {
        return some.stream()
                .flatMap(each -> Stream.ofNullable(each.media()))
                .map(ParticipantQuality.Media::at)
                .max(Comparator.naturalOrder())
                .orElse(Instant.EPOCH);
    }

    private static boolean hasSeveralAddresses(List<ParticipantQuality> some) {
        return some.stream()
                        .map(each -> each.participant().address())
                        .distinct()
                        .count()
                > 1;
    }

    private String describe(List<ParticipantQuality> some) {
        ParticipantQuality last = some.getLast();
        Duration age = last.updated().isAfter(now) ? Duration.ZERO : Duration.between(last.updated(), now);
        return (some.size() == 1
                        ? "a participant outside (reported"
                        : some.size() + " participants outside (last reported")
                + " from " + last.participant().address() + ", " + DurationText.format(age) + " ago)";
    }
}
