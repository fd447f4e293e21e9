package org.trestle.feature.calls.admin;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.feature.calls.live.AvailableCallBridge;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code call} commands, which show and control the live calls in spaces. */
public final class LiveCallCommands {
    private record CallView(
            LiveCall call,
            String name,
            @Nullable String callId,
            boolean connected,
            int seconds,
            @Nullable String standby) {}

    private static final OutputFields<LiveCall.Member> MEMBER =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, LiveCall.Member::name)
                    .with("account", OutputSchema.TEXT, LiveCall.Member::account)
                    .with("owner", OutputSchema.FLAG, LiveCall.Member::owner));

    private static final OutputFields<CallView> SUMMARY = OutputFields.of(fields -> fields.with(
                    "Space", "name", OutputSchema.TEXT, CallView::name)
            .with("id", OutputSchema.TEXT, view -> view.call().id())
            .with("space", OutputSchema.TEXT, view -> view.call().space())
            .with("Call ID", "callId", OutputSchema.TEXT, CallView::callId)
            .with(
                    "Call bridge",
                    "bridge",
                    OutputSchema.TEXT,
                    view -> view.call().bridge())
            .with("Bridge connected", "bridgeConnected", OutputSchema.FLAG, CallView::connected)
            .optional(
                    "Site",
                    "site",
                    OutputSchema.TEXT,
                    view -> view.call().site().isEmpty() ? null : view.call().site())
            .optional("Standby bridge", "standbyBridge", OutputSchema.TEXT, CallView::standby)
            .with("started", OutputSchema.TEXT, view -> view.call().started().truncatedTo(ChronoUnit.SECONDS))
            .with(
                    "Duration",
                    "durationSeconds",
                    OutputSchema.numberAs(seconds -> DurationText.format(Duration.ofSeconds(seconds))),
                    CallView::seconds)
            .with("Locked", "locked", OutputSchema.FLAG, view -> view.call().locked())
            .with(
                    "Participants",
                    "participants",
                    OutputSchema.NUMBER,
                    view -> view.call().members().size())
            .with("peakParticipants", OutputSchema.NUMBER, view -> view.call().peak()));

    private static final OutputFields<CallView> DETAIL = SUMMARY.with(
                    "members", OutputSchema.list(MEMBER), view -> view.call().members())
            .withText(view -> SUMMARY.text(view) + memberLines(view.call()));

    private static final OutputFields<List<CallView>> LIST = OutputFields.blocks("calls", SUMMARY, "no live calls");

    private final MeetingSpaceAndCallStores services;

    public LiveCallCommands(MeetingSpaceAndCallStores services) {
        this.services = services;
    }

    public static List<CommandDefinition<LiveCallCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "call list", "", "lists the live calls in spaces", LIST, LiveCallCommands::list),
                CommandDefinition.readOnly(
                        "call show",
                        "<space>",
                        "shows the call in a space, with its participants",
                        DETAIL,
                        LiveCallCommands::show),
                CommandDefinition.change(
                        "call lock",
                        "<space>",
                        "admits no further participants to a call, except the owner",
                        (commands, request) -> commands.lock(request, true)),
                CommandDefinition.change(
                        "call unlock",
                        "<space>",
                        "admits participants to a locked call again",
                        (commands, request) -> commands.lock(request, false)),
                CommandDefinition.change(
                        "call end", "<space>", "ends a call for all participants", LiveCallCommands::end));
    }

    private static String memberLines(LiveCall call) {
        StringBuilder text = new StringBuilder();
        for (LiveCall.Member member : call.members()) {
            String line = member.name() + " (" + member.account() + (member.owner() ? ", owner)" : ")");
            text.append("  ").append(TerminalEscaper.of(line)).append('\n');
        }
        return text.toString();
    }

    private List<CallView> list(ConsoleRequest request) {
        ReadBarrier.await(services.cluster(), request);
        return services.calls().list().stream().map(call -> view(call, request)).toList();
    }

    private CallView show(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(services.cluster(), request);
        return view(resolve(request), request);
    }

    private Confirmation lock(ConsoleRequest request, boolean locked) throws ConsoleException {
        LiveCall call =
                Await.appliedEverywhere(services.cluster(), services.calls().lock(resolve(request), locked));
        return Confirmation.of("the call in " + view(call, request).name() + " is " + (locked ? "locked" : "unlocked"));
    }

    private Confirmation end(ConsoleRequest request) throws ConsoleException {
        LiveCall call = resolve(request);
        Await.appliedEverywhere(services.cluster(), services.calls().end(call));
        return Confirmation.of("the call in " + view(call, request).name() + " has ended");
    }

    /** Returns the live call that the command's argument names, either by the call's ID or by its space. */
    private LiveCall resolve(ConsoleRequest request) throws ConsoleException {
        LiveCall call = services.calls().find(request.argument(0));
        if (call != null) {
            return call;
        }
        MeetingSpace space = services.resolve(request);
        call = services.calls().inSpace(space.id());
        if (call == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no call in " + space.displayName() + "; \"call list\" shows the live calls");
        }
        return call;
    }

    private CallView view(LiveCall call, ConsoleRequest request) {
        MeetingSpace stored = services.spaces().find(call.space());
        MeetingSpace space = stored == null ? null : stored.shownTo(request.maySeeSecrets());
        long seconds =
                Duration.between(call.started(), services.clock().instant()).toSeconds();
        AvailableCallBridge standby = services.calls().standbyOf(call);
        return new CallView(
                call,
                space == null ? call.space() : space.displayName(),
                space == null ? null : space.get(MeetingSpaceField.CALL_ID),
                services.calls().hosts().available(call.bridge()) != null,
                (int) Math.max(0, seconds),
                standby == null ? null : standby.domain());
    }
}
