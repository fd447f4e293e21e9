package org.trestle.feature.calls.admin;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.calls.quality.MediaTransport;
import org.trestle.feature.calls.quality.ParticipantQuality;
import org.trestle.feature.calls.quality.ParticipantQuality.Rating;
import org.trestle.feature.calls.quality.ParticipantQuality.Totals;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import tools.jackson.core.JsonGenerator;

/**
 * The quality of one call, as {@code call quality} shows it.
 *
 * @param name the name of the space; its ID if the space has been deleted
 * @param members the participants who have reported, at least one; the latest reporter is last
 * @param detailed whether the output lists the participants
 */
record CallQualityView(String name, boolean live, List<Member> members, boolean detailed) {
    /** @param present whether the participant is still in the call */
    record Member(ParticipantQuality quality, boolean present) {
        Totals values() {
            return quality.representative(present);
        }

        Rating rating() {
            return values().rating();
        }

        MediaTransport transport() {
            return quality.media() == null
                    ? MediaTransport.NONE
                    : quality.media().transport();
        }

        @Nullable
        String relay() {
            return quality.media() == null || quality.media().relay().isEmpty()
                    ? null
                    : quality.media().relay();
        }
    }

    private static final OutputSchema<Double> PERCENT = new OutputSchema<>() {
        @Override
        public void write(JsonGenerator json, Double value) {
            json.writeNumber(Math.round(10 * value) / 10.0);
        }

        @Override
        public void describe(JsonGenerator json) {
            json.writeStringProperty("type", "number");
        }
    };

    private static final OutputFields<Member> MEMBER = OutputFields.of(fields -> fields.with(
                    "name",
                    OutputSchema.TEXT,
                    member -> member.quality().participant().name())
            .with(
                    "account",
                    OutputSchema.TEXT,
                    member -> member.quality().participant().account())
            .with(
                    "address",
                    OutputSchema.TEXT,
                    member -> member.quality().participant().address())
            .with("present", OutputSchema.FLAG, Member::present)
            .with("quality", OutputSchema.TEXT, member -> member.rating().label())
            .with("transport", OutputSchema.TEXT, member -> member.transport().label())
            .optional("relay", OutputSchema.TEXT, Member::relay)
            .optional(
                    "lossPercent",
                    PERCENT,
                    member -> member.values().lossPercent().value())
            .optional(
                    "roundTripMillis",
                    OutputSchema.NUMBER,
                    member -> member.values().roundTripMillis().value())
            .with(
                    "packetsReceived",
                    OutputSchema.NUMBER,
                    member -> member.quality().total().received())
            .with(
                    "failures",
                    OutputSchema.NUMBER,
                    member -> member.quality().total().failures())
            .with(
                    "reconnects",
                    OutputSchema.NUMBER,
                    member -> member.quality().total().reconnects())
            .with(
                    "lastReport",
                    OutputSchema.TEXT,
                    member -> seconds(member.quality().updated())));

    static final OutputFields<CallQualityView> FIELDS = OutputFields.of(fields -> fields.with(
                    "name", OutputSchema.TEXT, CallQualityView::name)
            .with("id", OutputSchema.TEXT, view -> view.latest().participant().call())
            .with(
                    "space",
                    OutputSchema.TEXT,
                    view -> view.latest().participant().space())
            .with("live", OutputSchema.FLAG, CallQualityView::live)
            .with(
                    "started",
                    OutputSchema.TEXT,
                    view -> seconds(view.latest().participant().callStarted()))
            .with("lastReport", OutputSchema.TEXT, view -> seconds(view.latest().updated()))
            .optional(
                    "mode",
                    OutputSchema.TEXT,
                    view -> view.latest().mode().isEmpty()
                            ? null
                            : view.latest().mode())
            .with("quality", OutputSchema.TEXT, view -> view.rating().label())
            .with("participants", OutputSchema.NUMBER, view -> view.members().size())
            .with("ratings", OutputSchema.map(OutputSchema.NUMBER), CallQualityView::ratings)
            .with("transports", OutputSchema.map(OutputSchema.NUMBER), CallQualityView::transports)
            .optional("lossPercent", PERCENT, view -> view.total().lossPercent().value())
            .optional(
                    "roundTripMillis",
                    OutputSchema.NUMBER,
                    view -> view.total().roundTripMillis().value())
            .with("failures", OutputSchema.NUMBER, view -> view.total().failures())
            .with("reconnects", OutputSchema.NUMBER, view -> view.total().reconnects())
            .optional("members", OutputSchema.list(MEMBER), view -> view.detailed() ? view.byName() : null));

    ParticipantQuality latest() {
        return members.getLast().quality();
    }

    private List<Member> byName() {
        return members.stream()
                .sorted(Comparator.comparing(
                        member -> member.quality().participant().name()))
                .toList();
    }

    /** Returns the worst rating among the participants. In a live call, those who have left do not count. */
    private Rating rating() {
        boolean anyPresent = members.stream().anyMatch(Member::present);
        return members.stream()
                .filter(member -> member.present() || !anyPresent)
                .map(Member::rating)
                .max(Comparator.naturalOrder())
                .orElse(Rating.UNKNOWN);
    }

    private Totals total() {
        return members.stream()
                .map(member -> member.quality().total())
                .reduce(Totals::plus)
                .orElseThrow();
    }

    private Map<String, Long> ratings() {
        return count(Rating.values(), Rating::label, Member::rating);
    }

    private Map<String, Long> transports() {
        return count(MediaTransport.values(), MediaTransport::label, Member::transport);
    }

    private <T> Map<String, Long> count(T[] values, Function<T, String> label, Function<Member, T> property) {
        Map<String, Long> counts = new LinkedHashMap<>();
        for (T value : values) {
            counts.put(
                    label.apply(value),
                    members.stream().map(property).filter(value::equals).count());
        }
        return counts;
    }

    private static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    String text() {
        List<String> lines = new ArrayList<>(List.of(
                "Space      : " + name,
                "Call       : " + latest().participant().call() + (live ? " (live)" : " (ended)"),
                "Started    : " + seconds(latest().participant().callStarted()),
                "Quality    : " + rating().label() + " (" + describe(ratings()) + ")",
                "Transports : " + describe(transports()),
                "Measured   : " + describe(total(), total())));
        for (Member member : detailed ? byName() : List.<Member>of()) {
            ParticipantQuality.Participant participant = member.quality().participant();
            lines.add("  " + participant.name() + " (" + participant.account() + " at " + participant.address()
                    + (live && !member.present() ? ", has left" : "") + "): "
                    + member.rating().label() + ", "
                    + member.transport().label() + (member.relay() == null ? "" : " " + member.relay()) + ", "
                    + describe(member.values(), member.quality().total()));
        }
        return lines.stream().map(line -> TerminalEscaper.of(line) + "\n").collect(Collectors.joining());
    }

    private static String describe(Map<String, Long> counts) {
        return counts.entrySet().stream()
                .filter(count -> count.getValue() > 0)
                .map(count -> count.getKey() + " " + count.getValue())
                .collect(Collectors.joining(", "));
    }

    private static String describe(Totals means, Totals counts) {
        Double loss = means.lossPercent().value();
        Double roundTrip = means.roundTripMillis().value();
        return (loss == null ? "" : String.format(Locale.ROOT, "loss %.1f %%, ", loss))
                + (roundTrip == null ? "" : "round trip " + roundTrip.longValue() + " ms, ")
                + "failures " + counts.failures() + ", reconnects " + counts.reconnects();
    }
}
