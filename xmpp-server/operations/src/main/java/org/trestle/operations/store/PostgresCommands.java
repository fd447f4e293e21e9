package org.trestle.operations.store;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.DestructiveOperationLock;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.postgres.PostgresAdminOperations;
import org.trestle.store.postgres.PostgresAdminOperations.Usage;
import org.trestle.store.postgres.PostgresArchiveStorage;
import org.trestle.store.postgres.PostgresLocation;
import org.trestle.store.postgres.PostgresSettings;

/**
 * The {@code xmpp store postgres} commands, and the check of the PostgreSQL database that {@code trestle doctor} runs.
 */
public final class PostgresCommands implements Subsystem {
    public static final String DATABASE_UNAVAILABLE = "databaseUnavailable";

    private static final int MAX_KEEP_DAYS = 36_500;

    /**
     * The number of writes not yet copied to PostgreSQL above which a warning is reported. A few seconds of traffic
     * stay below this number.
     */
    private static final long BACKLOG_WARNING = 100_000;

    private static final String REMEDY =
            "check the database; \"xmpp store postgres enable\" replaces the URL and the password";

    private static final String TLS_ADVICE = ". A URL without sslmode requires verified TLS: add sslrootcert=FILE for a"
            + " private CA, or sslmode=disable to send messages in clear text";

    /**
     * The status of the PostgreSQL database. If none is configured, all components are null. Otherwise {@code settings}
     * is set, together with either {@code usage} or {@code problem}.
     */
    private record Status(
            @Nullable PostgresSettings settings,
            @Nullable Instant evictedBefore,
            @Nullable Usage usage,
            @Nullable String problem) {
        <V> @Nullable V setting(Function<PostgresSettings, V> part) {
            return settings == null ? null : part.apply(settings);
        }

        @Nullable
        Long used(Function<Usage, Long> part) {
            return usage == null ? null : part.apply(usage);
        }
    }

    private static final OutputFields<Status> STATUS = OutputFields.of(fields -> fields.with(
                    "Database",
                    "url",
                    OutputSchema.TEXT,
                    status -> status.setting(settings -> settings.location().url()))
            .optional(
                    "User",
                    "user",
                    OutputSchema.TEXT,
                    status -> status.setting(settings -> settings.location().user()))
            .optional(
                    "Days kept on the nodes",
                    "keepDays",
                    OutputSchema.NUMBER,
                    status -> status.setting(PostgresSettings::keepDays))
            .optional("Evicted before", "evictedBefore", OutputSchema.TEXT, Status::evictedBefore)
            .optional("Archives", "archives", OutputSchema.NUMBER, status -> status.used(Usage::archives))
            .optional("Records", "records", OutputSchema.NUMBER, status -> status.used(Usage::records))
            .optional("Bytes", "bytes", OutputSchema.NUMBER, status -> status.used(Usage::bytes))
            .optional("Writes to ship", "backlog", OutputSchema.NUMBER, status -> status.used(Usage::backlog))
            .optional("Problem", "problem", OutputSchema.TEXT, Status::problem)
            .exit(status -> status.problem() == null ? 0 : 1));

    private final Cluster cluster;
    private final PostgresAdminOperations control;

    public PostgresCommands(Cluster cluster, PostgresAdminOperations control) {
        this.cluster = cluster;
        this.control = control;
    }

    /** Returns the source of the alarm for an unusable database. {@code node} is the name of this node. */
    public static AlarmTracker.Source alarms(String node, PostgresArchiveStorage tier) {
        return () -> Stream.ofNullable(tier.problem())
                .map(problem -> new Alarm(
                        DATABASE_UNAVAILABLE,
                        node,
                        "error",
                        node + ": PostgreSQL is unavailable: " + problem
                                + "; older history cannot be read, and the nodes keep all new messages",
                        REMEDY))
                .toList();
    }

    @Override
    public String name() {
        return "PostgreSQL";
    }

    @Override
    public List<ServiceState> services() {
        Status status = status();
        return status.settings() == null ? List.of() : List.of(new ServiceState("PostgreSQL", status.problem()));
    }

    public static List<CommandDefinition<PostgresCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp store postgres status",
                        "",
                        "connects to the archives' database, and shows what it holds",
                        STATUS,
                        (commands, request) -> commands.status()),
                CommandDefinition.needing(
                        "--password-file",
                        CommandDefinition.change(
                                "xmpp store postgres enable",
                                "<url> <user> [--password-file FILE] [--keep-days DAYS] [--force]",
                                "copies the archives to PostgreSQL, and keeps only the recent messages on the nodes",
                                PostgresCommands::enable)),
                CommandDefinition.change(
                        "xmpp store postgres disable",
                        "[--force]",
                        "disconnects the archives' database, and leaves its tables in place",
                        (commands, request) -> DestructiveOperationLock.run(
                                commands.cluster, "xmpp store postgres disable", () -> commands.disable(request))));
    }

    public static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.<PostgresSettings>single(
                        "postgres", node -> PostgresSettings.of(node.cluster().tables()))
                .storedIn("store-database")
                .field(
                        "url",
                        SettingType.of(
                                        "URL",
                                        text -> PostgresLocation.of(text, "any", "")
                                                .url())
                                .required(),
                        database -> database.location().url(),
                        (database, wanted) -> new PostgresLocation(wanted, "", "")
                                .withDefaultTls(database.location())
                                .url()
                                .equals(database.location().url()))
                .field(
                        "user",
                        SettingType.TEXT.required(),
                        database -> database.location().user())
                .field(
                        "password",
                        SettingType.SECRET.required(),
                        database -> database.location().password())
                .field("keep-days", SettingType.number(0, MAX_KEEP_DAYS), PostgresSettings::keepDays)
                .put("xmpp store postgres enable <url> <user>")
                .remove("xmpp store postgres disable"));
    }

    private Status status() {
        PostgresSettings settings = PostgresSettings.of(cluster.tables());
        if (settings == null) {
            return new Status(null, null, null, null);
        }
        try {
            return new Status(settings, control.evictedBefore(), control.inspect(settings.location()), null);
        } catch (PostgresAdminOperations.RefusedException unusable) {
            return new Status(settings, control.evictedBefore(), null, unusable.getMessage());
        }
    }

    private Confirmation enable(ConsoleRequest request) throws ConsoleException, IOException {
        PostgresSettings current = PostgresSettings.of(cluster.tables());
        String days = request.option("--keep-days");
        int keepDays = days != null
                ? PageOptions.number("--keep-days", days, 0, MAX_KEEP_DAYS)
                : current == null ? PostgresSettings.DEFAULT_KEEP_DAYS : current.keepDays();
        PostgresLocation given;
        try {
            // The URL is checked first, so that a mistake in it is reported before the prompt for the password.
            PostgresLocation.of(request.argument(0), request.argument(1), "");
            given = PostgresLocation.of(
                    request.argument(0), request.argument(1), request.secret("--password-file", "password", false));
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
        PostgresLocation location = given.withDefaultTls(current == null ? null : current.location());
        String advice = location.equals(given) ? "" : TLS_ADVICE;
        DestructiveOperationLock.run(cluster, "xmpp store postgres enable", () -> {
            try {
                String loss = control.lossOfUsing(location);
                DataLossGuard.confirm(request, loss == null ? DataLoss.NONE : DataLoss.of(loss));
                commit(control.prepare(new PostgresSettings(location, keepDays), request.has(DataLossGuard.FORCE)));
                return true;
            } catch (PostgresAdminOperations.RefusedException refused) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT, refused.getMessage() + "; nothing was changed" + advice, refused);
            }
        });
        return Confirmation.of(
                "the archives are being copied to " + location + "; \"xmpp store postgres status\" shows the progress");
    }

    private Confirmation disable(ConsoleRequest request) throws ConsoleException {
        if (PostgresSettings.of(cluster.tables()) == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "no database is configured; \"xmpp store postgres enable\" sets one");
        }
        // The change is built before the count, so that it fails if records are evicted in between.
        Change disconnect = control.disconnect();
        DataLossGuard.check(cluster, request, this::evictedMessages);
        commit(disconnect);
        return Confirmation.of("the database is disconnected; its tables still contain messages, and"
                + " \"xmpp store postgres enable\" connects it again");
    }

    private DataLoss evictedMessages() throws ConsoleException {
        String where = " from this cluster, which only the database holds";
        try {
            return DataLoss.of(control.evictedRecords(), "archived message" + where, "archived messages" + where);
        } catch (PostgresAdminOperations.RefusedException unusable) {
            throw new ConsoleException(ErrorCategory.BUSY, String.valueOf(unusable.getMessage()), unusable);
        }
    }

    private void commit(Change change) throws ConsoleException {
        if (!Await.appliedEverywhere(cluster, cluster.tables().commit(change)).applied()) {
            throw new ConsoleException(
                    ErrorCategory.BUSY, "the nodes were evicting old messages at the same moment; repeat the command");
        }
    }

    @Override
    public List<DiagnosticFinding> findings() {
        Status status = status();
        Usage usage = status.usage();
        if (status.problem() != null) {
            return List.of(new DiagnosticFinding(
                    DiagnosticFinding.Layer.SERVICE,
                    Set.of(),
                    status.problem() + "; older history cannot be read",
                    REMEDY));
        }
        if (usage == null) {
            return List.of();
        }
        DiagnosticFinding service = usage.backlog() < BACKLOG_WARNING
                ? DiagnosticFinding.verified(
                        DiagnosticFinding.Layer.SERVICE,
                        Set.of(),
                        "PostgreSQL accepts this node and holds " + usage.records() + " archived records")
                : new DiagnosticFinding(
                        DiagnosticFinding.Layer.SERVICE,
                        Set.of(),
                        "PostgreSQL lacks " + usage.backlog() + " writes, which the nodes keep meanwhile",
                        "if \"xmpp store postgres status\" shows that this number does not fall, check the load of the database");
        if (!Boolean.TRUE.equals(status.setting(settings -> settings.location().lacksTlsChoice()))) {
            return List.of(service);
        }
        return List.of(
                service,
                new DiagnosticFinding(
                        DiagnosticFinding.Layer.STRENGTH,
                        Set.of(),
                        "the URL of PostgreSQL has no sslmode, so messages may cross the network in clear text",
                        "repeat \"xmpp store postgres enable\" with sslmode=verify-full and sslrootcert in the URL"));
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }
}
