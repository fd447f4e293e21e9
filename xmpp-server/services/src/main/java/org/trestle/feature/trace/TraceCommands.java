package org.trestle.feature.trace;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.shell.ConsoleException;

/** The command {@code xmpp trace}. */
public final class TraceCommands {
    private static final Duration DEFAULT_TIME = Duration.ofMinutes(1);
    private static final Duration DEFAULT_BATCH_TIME = Duration.ofSeconds(10);
    private static final Duration MAX_TIME = Duration.ofHours(1);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final int DEFAULT_STANZAS = 1000;
    private static final int MAX_STANZAS = 10_000;

    private final Cluster cluster;
    private final Accounts accounts;
    private final CallBridges callBridges;
    private final StanzaTracer tracer;

    public TraceCommands(Cluster cluster, Accounts accounts, CallBridges callBridges, StanzaTracer tracer) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.callBridges = callBridges;
        this.tracer = tracer;
    }

    public static List<CommandDefinition<TraceCommands, ?>> definitions() {
        return List.of(CommandDefinition.changing(
                ChangeScope.Fixed.NOTHING,
                CommandDefinition.change(
                        "xmpp trace",
                        "<peer> [--for TIME] [--limit COUNT] [--bodies]",
                        "follows the stanzas of a call bridge, gateway or user on all nodes, without credentials; --bodies: shows the texts of messages",
                        TraceOutput.FIELDS,
                        TraceCommands::trace)));
    }

    private TraceOutput trace(ConsoleRequest request) throws ConsoleException, IOException {
        long endNanos = System.nanoTime() + time(request).toNanos();
        TraceOutput output = new TraceOutput(limit(request.option("--limit")));
        StanzaTracer.Trace trace = new StanzaTracer.Trace(
                UUID.randomUUID().toString(),
                Objects.requireNonNullElse(request.caller(), "(console)"),
                request.has("--bodies"),
                peers(request.argument(0)));
        CompletionStage<StanzaTracer.Batch> last;
        try {
            StanzaTracer.Batch first = await(tracer.poll(trace, false));
            if (!first.busy().isEmpty()) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT, "too many traces are running; end one, or wait a minute");
            }
            output.add(first);
            request.progress("tracing " + String.join(", ", trace.peers()) + "; the nodes log this");
            while (!output.isFull()
                    && System.nanoTime() - endNanos < 0
                    && !Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
                output.add(await(tracer.poll(trace, false)));
                if (!request.batch()) {
                    output.print(request.terminal());
                }
            }
        } finally {
            last = tracer.poll(trace, true);
        }
        output.add(await(last));
        return output;
    }

    private static StanzaTracer.Batch await(CompletionStage<StanzaTracer.Batch> poll) throws ConsoleException {
        return Await.done(poll, Await.CHANGE_TIMEOUT);
    }

    private static Duration time(ConsoleRequest request) throws ConsoleException {
        String given = request.option("--for");
        if (given == null) {
            return request.batch() ? DEFAULT_BATCH_TIME : DEFAULT_TIME;
        }
        return TimeArgument.parseDuration(given, MAX_TIME);
    }

    private static int limit(@Nullable String given) throws ConsoleException {
        if (given != null && !(given.matches("[1-9][0-9]{0,8}") && Integer.parseInt(given) <= MAX_STANZAS)) {
            throw new ConsoleException("--limit must be a number of stanzas from 1 to " + MAX_STANZAS);
        }
        return given == null ? DEFAULT_STANZAS : Integer.parseInt(given);
    }

    /** Returns the addresses that an argument means. A component's name takes precedence over a user's. */
    private List<String> peers(String typed) throws ConsoleException {
        ClusterWideSettingsStore settings = new ClusterWideSettingsStore(cluster.tables());
        String normalized = Objects.toString(Jid.parse(typed), typed);
        String name = ComponentArguments.name(cluster.tables(), normalized);
        List<String> addresses =
                callBridges.isComponent(name) ? ComponentAddresses.all(name, settings.domainNames()) : List.of();
        List<String> components = addresses.contains(normalized) ? List.of(normalized) : addresses;
        if (!components.isEmpty()) {
            return components;
        }
        Jid user = Jid.parse(UserNameArguments.complete(typed, settings.domain()));
        if (user instanceof BareJid
                && (accounts.exists(user.toString())
                        || !cluster.directory().bindings(user.toString()).isEmpty())) {
            return List.of(user.toString());
        }
        throw new ConsoleException(
                ErrorCategory.MISSING,
                "there is no call bridge, gateway or user " + typed
                        + "; give a name from \"xmpp callbridge list\", or a JID without a resource");
    }
}
