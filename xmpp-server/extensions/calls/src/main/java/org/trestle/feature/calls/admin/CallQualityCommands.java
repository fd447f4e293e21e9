package org.trestle.feature.calls.admin;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.quality.CallQualityLog;
import org.trestle.feature.calls.quality.ParticipantQuality;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code call quality}, which shows how the live and recent calls went for their participants. */
public final class CallQualityCommands {
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);
    private static final int DEFAULT_LIMIT = 20;

    private record Listing(List<CallQualityView> calls, int offset, int total, List<String> unresponsive) {}

    private static final OutputFields<Listing> LISTING =
            OutputFields.of(fields -> fields.with("calls", OutputSchema.list(CallQualityView.FIELDS), Listing::calls)
                    .with("offset", OutputSchema.NUMBER, Listing::offset)
                    .with("total", OutputSchema.NUMBER, Listing::total)
                    .with("unresponsiveNodes", OutputSchema.list(OutputSchema.TEXT), Listing::unresponsive)
                    .withText(CallQualityCommands::text));

    /** The calls to which the list can be restricted. */
    private enum Kind {
        ALL,
        LIVE,
        ENDED
    }

    private final MeetingSpaceAndCallStores stores;

    public CallQualityCommands(MeetingSpaceAndCallStores stores) {
        this.stores = stores;
    }

    public static List<CommandDefinition<CallQualityCommands, ?>> definitions() {
        return List.of(CommandDefinition.readOnly(
                "call quality",
                "[<space>] [--only KIND] [--limit COUNT] [--offset COUNT]",
                "shows the quality that participants report for live and recent calls; with a space or a call, for each participant; --only: live or ended",
                LISTING,
                CallQualityCommands::list));
    }

    private Listing list(ConsoleRequest request) throws ConsoleException {
        Kind kind = PageOptions.choice(request, "--only", Kind.ALL);
        int offset = PageOptions.offset(request);
        int limit = PageOptions.limit(request, DEFAULT_LIMIT, Integer.MAX_VALUE);
        ReadBarrier.await(stores.cluster(), request);
        CallQualityLog.Collected collected = Await.done(CallQualityLog.collect(stores.cluster()), QUERY_TIMEOUT);
        if (!collected.unresponsive().isEmpty()) {
            request.progress(
                    String.join(", ", collected.unresponsive()) + " did not answer, so reports may be missing");
        }
        Map<String, List<ParticipantQuality>> byCall = collected.participants().stream()
                .collect(Collectors.groupingBy(each -> each.participant().call(), TreeMap::new, Collectors.toList()));
        String selector = request.argumentOrNull(0);
        if (selector != null && (byCall.containsKey(selector) || stores.calls().find(selector) != null)) {
            byCall.keySet().retainAll(Set.of(selector));
        } else if (selector != null) {
            String space = stores.resolve(request).id();
            byCall.values().removeIf(call -> !call.get(0).participant().space().equals(space));
        }
        List<CallQualityView> calls = byCall.values().stream()
                .map(call -> view(call, selector != null, request.maySeeSecrets()))
                .filter(call -> kind == Kind.ALL || call.live() == (kind == Kind.LIVE))
                .sorted(Comparator.comparing(
                        call -> call.latest().participant().callStarted(), Comparator.reverseOrder()))
                .toList();
        return new Listing(
                calls.stream().skip(offset).limit(limit).toList(), offset, calls.size(), collected.unresponsive());
    }

    private CallQualityView view(List<ParticipantQuality> reports, boolean detailed, boolean maySeeSecrets) {
        ParticipantQuality.Participant first = reports.get(0).participant();
        MeetingSpace space = stores.spaces().find(first.space());
        LiveCall current = stores.calls().inSpace(first.space());
        LiveCall live = current != null && current.id().equals(first.call()) ? current : null;
        return new CallQualityView(
                space == null ? first.space() : space.shownTo(maySeeSecrets).displayName(),
                live != null,
                reports.stream()
                        .map(each -> new CallQualityView.Member(
                                each,
                                live != null
                                        && live.hasMember(each.participant().account())))
                        .toList(),
                detailed);
    }

    private static String text(Listing listing) {
        if (listing.calls().isEmpty()) {
            return "no reports of such calls; a participant sends its first one after 15 s\n";
        }
        return listing.calls().stream().map(call -> "***\n" + call.text()).collect(Collectors.joining())
                + PageOptions.continuation(listing.offset(), listing.calls().size(), listing.total());
    }
}
