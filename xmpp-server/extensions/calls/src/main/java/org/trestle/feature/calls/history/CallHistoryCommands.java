package org.trestle.feature.calls.history;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.text.Normalizer;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.live.CallEvent;
import org.trestle.feature.calls.live.CallEventQueue;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.net.outbound.WebhookUrl;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.Store;

/** The commands {@code call history} and {@code call webhook}. */
public final class CallHistoryCommands {
    private static final String PERIOD = "[--since TIME] [--until TIME]";
    private static final String PAGING = "[--limit COUNT] [--offset COUNT]";
    private static final int DEFAULT_LIMIT = 20;
    private static final int MAX_RETENTION_DAYS = 3650;
    private static final int MAX_URL_CHARS = 2000;
    private static final int SECRET_BYTES = 32;

    private record Page(
            List<CallEvent> records,
            int offset,
            int total,
            @Nullable String incomplete) {}

    /** Selects records by their end. The store knows only when they were written, which an outage delays. */
    private record Period(long since, long until) {
        static final Period ALL = new Period(0, Long.MAX_VALUE);

        static Period of(ConsoleRequest request) throws ConsoleException {
            return new Period(
                    time(request, "--since", LocalTime.MIN, ALL.since),
                    time(request, "--until", LocalTime.MAX, ALL.until));
        }

        List<CallEvent> select(ArchivePage page) {
            return page.records().stream()
                    .map(record -> CallEvent.decode(record.payload()))
                    .filter(event ->
                            event.time().toEpochMilli() >= since && event.time().toEpochMilli() <= until)
                    .toList();
        }
    }

    private record Status(int retentionDays, @Nullable CallWebhook webhook, long undelivered) {}

    private record ExportedFile(
            String file, long records, @Nullable String incomplete) {}

    private static final OutputFields<Status> STATUS = OutputFields.of(
            fields -> fields.with("Retention in days", "retentionDays", OutputSchema.NUMBER, Status::retentionDays)
                    .with("Webhook", "webhook", OutputSchema.TEXT, Status::webhook)
                    .with("Undelivered events", "undeliveredEvents", OutputSchema.NUMBER, Status::undelivered));

    private static final OutputFields<ExportedFile> EXPORTED =
            OutputFields.of(fields -> fields.with("File", "file", OutputSchema.TEXT, ExportedFile::file)
                    .with("Records", "records", OutputSchema.NUMBER, ExportedFile::records)
                    .optional("incomplete", OutputSchema.TEXT, ExportedFile::incomplete));

    private static final OutputFields<CallWebhook> WEBHOOK =
            OutputFields.of(fields -> fields.with("Webhook", "webhook", OutputSchema.TEXT, CallWebhook::toString)
                    .with("Secret", "secret", OutputSchema.TEXT, CallWebhook::secret));

    private final MeetingSpaceAndCallStores stores;
    private final Cluster cluster;
    private final Store store;
    private final Timers timers;
    private final CallHistoryStore history;
    private final SecureRandom random;

    public CallHistoryCommands(MeetingSpaceAndCallStores stores, Store store, Timers timers, SecureRandom random) {
        this.stores = stores;
        this.cluster = stores.cluster();
        this.history = new CallHistoryStore(cluster.tables(), store, timers);
        this.store = store;
        this.timers = timers;
        this.random = random;
    }

    public static List<CommandDefinition<CallHistoryCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "call history list",
                        "[<space>] " + PERIOD + " " + PAGING,
                        "lists the calls that have ended, newest first; TIME is a date in UTC, or a time such as 2026-11-21T15:30:00Z",
                        page("calls", CallEventFields.CALL),
                        CallHistoryCommands::calls),
                CommandDefinition.readOnly(
                        "call history participants",
                        "[<call>] " + PERIOD + " " + PAGING,
                        "lists the participants who have left a call, newest first",
                        page("participants", CallEventFields.PARTICIPANT),
                        CallHistoryCommands::participants),
                CommandDefinition.change(
                        "call history export",
                        "<name> [--participants] " + PERIOD + " [--force]",
                        "writes the records of calls, or of their participants, to a CSV file",
                        EXPORTED,
                        CallHistoryCommands::export),
                CommandDefinition.readOnly(
                        "call history status",
                        "",
                        "shows the retention of the records, and the webhook",
                        STATUS,
                        CallHistoryCommands::status),
                CommandDefinition.change(
                        "call history retention",
                        "<days> [--force]",
                        "sets how long the records are kept; 0 keeps none",
                        CallHistoryCommands::retention),
                CommandDefinition.change(
                        "call history erase",
                        "[<jid>] [--name NAME] [--force]",
                        "deletes the records of an account, or of the participants with a display name; without --force it only counts them",
                        CallHistoryCommands::erase),
                CommandDefinition.change(
                        "call webhook set",
                        "<url> [--new-secret] [--secret-file FILE]",
                        "posts the events of calls to a URL, and shows the secret that signs them",
                        WEBHOOK,
                        CallHistoryCommands::setWebhook),
                CommandDefinition.changing(
                        ChangeScope.Fixed.NOTHING,
                        CommandDefinition.change(
                                "call webhook test",
                                "",
                                "posts a request without events from this node",
                                CallHistoryCommands::testWebhook)),
                CommandDefinition.change(
                        "call webhook del",
                        "[--force]",
                        "stops posting events, and deletes the undelivered ones",
                        CallHistoryCommands::deleteWebhook));
    }

    static List<SettingsSection<?>> settings() {
        return List.of(
                SettingsSection.value(
                                "call-history-days",
                                SettingType.number(0, MAX_RETENTION_DAYS),
                                tables -> Objects.requireNonNullElse(
                                        CallHistoryStore.RETENTION_DAYS.get(tables),
                                        CallHistoryStore.DEFAULT_RETENTION_DAYS))
                        .change("call history retention <call-history-days>"),
                SettingsSection.<CallWebhook>single(
                                "call-webhook",
                                node -> CallWebhook.of(node.cluster().tables()))
                        .storedIn(CallWebhook.TABLE)
                        // The URL may contain a password or a token.
                        .field(
                                "url",
                                SettingType.SECRET
                                        .parsedBy(text -> url(text).toString())
                                        .with(SettingType.Trait.INLINE)
                                        .with(SettingType.Trait.URL)
                                        .required(),
                                CallWebhook::url)
                        .field(
                                "secret",
                                SettingType.SECRET
                                        .parsedBy(CallHistoryCommands::checkedSecret)
                                        .required(),
                                CallWebhook::secret)
                        .put("call webhook set <url>")
                        .remove("call webhook del"));
    }

    private static OutputFields<Page> page(String name, OutputFields<CallEvent> record) {
        return OutputFields.<Page>of(fields -> fields.with(name, OutputSchema.list(record), Page::records)
                .with("offset", OutputSchema.NUMBER, Page::offset)
                .with("total", OutputSchema.NUMBER, Page::total)
                .optional("incomplete", OutputSchema.TEXT, Page::incomplete)
                .withText(page -> page.records().isEmpty()
                        ? "no such records\n"
                        : page.records().stream()
                                        .map(each -> "***\n" + record.text(each))
                                        .collect(Collectors.joining())
                                + PageOptions.continuation(
                                        page.offset(), page.records().size(), page.total())));
    }

    private Page calls(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        String space = request.argumentOrNull(0);
        // The ID of a deleted space still selects its records.
        String id = space == null
                ? null
                : isUuid(space)
                        ? space.toLowerCase(Locale.ROOT)
                        : stores.resolve(request).id();
        return newest(request, CallHistoryStore.CALLS, id);
    }

    private Page participants(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        String call = request.argumentOrNull(0);
        if (call != null && !isUuid(call)) {
            throw new ConsoleException("\"call history list\" shows the IDs of calls; " + call + " is not one");
        }
        return newest(request, CallHistoryStore.PARTICIPANTS, call == null ? null : call.toLowerCase(Locale.ROOT));
    }

    private static boolean isUuid(String text) {
        return text.matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
    }

    /** An archive has no offsets, so this reads and skips the newer records. */
    private Page newest(ConsoleRequest request, ArchiveIdentifier archive, @Nullable String peer)
            throws ConsoleException {
        int offset = PageOptions.offset(request);
        int limit = PageOptions.limit(request, DEFAULT_LIMIT, ArchiveQuery.MAX_RECORDS);
        Period period = Period.of(request);
        ArchiveQuery.Builder query = history.since(archive, period.since()).peer(peer);
        int beyondLimit = ArchivePage.MAX_COUNTED_RECORDS + 1;
        // The store can count all records, but those of a period must be read.
        boolean all = period.equals(Period.ALL);
        long needed = all ? Math.min((long) offset + limit, beyondLimit) : beyondLimit;
        long counted = all ? read(query.max(0).counted(true)).total() : 0;
        query.counted(false).fromEnd(true).max((int) needed);
        List<CallEvent> found = new ArrayList<>();
        while (found.size() < needed) {
            ArchivePage page = read(query);
            found.addAll(Lists.reverse(period.select(page)));
            if (page.complete()) {
                break;
            }
            query.pageBefore(page.records().get(0).id());
        }
        int total = counted == ArchivePage.NOT_COUNTED ? beyondLimit : Math.max((int) counted, found.size());
        List<String> gaps = gaps(archive, period);
        if (total >= beyondLimit) {
            total = ArchivePage.MAX_COUNTED_RECORDS;
            gaps.add(
                    "only the newest " + total + " records are listed; select older ones with --until, or export them");
        }
        return new Page(
                found.stream()
                        .limit(total)
                        .skip(offset)
                        .limit(limit)
                        .map(event -> request.maySeeSecrets() ? event : withoutOpenCallIds(event))
                        .toList(),
                offset,
                total,
                warn(request, gaps));
    }

    /** The recorded call ID may have passed to another space since. */
    private CallEvent withoutOpenCallIds(CallEvent event) {
        return event.without(Stream.of(
                        stores.spaces().find(event.space().id()),
                        stores.spaces().findByCallId(event.space().callId()))
                .filter(Objects::nonNull)
                .flatMap(space -> space.openCallIds().stream())
                .toList());
    }

    private ExportedFile export(ConsoleRequest request) throws ConsoleException, IOException {
        ReadBarrier.await(cluster, request);
        boolean participants = request.has("--participants");
        ArchiveIdentifier archive = participants ? CallHistoryStore.PARTICIPANTS : CallHistoryStore.CALLS;
        Period period = Period.of(request);
        String incomplete = warn(request, gaps(archive, period));
        ArchiveQuery.Builder query = history.since(archive, period.since()).max(ArchiveQuery.MAX_RECORDS);
        try (AtomicFileOutputStream file = request.terminal().create(request.argument(0), request.has("--force"))) {
            file.write(CallHistoryCsv.header(participants).getBytes(StandardCharsets.UTF_8));
            long count = 0;
            ArchivePage page;
            do {
                page = read(query);
                StringBuilder lines = new StringBuilder();
                page.records().forEach(record -> query.pageAfter(record.id()));
                for (CallEvent record : period.select(page)) {
                    lines.append(CallHistoryCsv.line(record));
                    count++;
                }
                file.write(lines.toString().getBytes(StandardCharsets.UTF_8));
            } while (!page.complete());
            return new ExportedFile(file.finish(), count, incomplete);
        }
    }

    private List<String> gaps(ArchiveIdentifier archive, Period period) throws ConsoleException {
        boolean expired = period.until() < history.expiredThrough(history.retentionDays());
        return history.gaps(expired ? period.until() : period.since(), read(ArchiveQuery.of(archive)));
    }

    /** Prints the gaps, and returns them as one text, or null if there are none. */
    private static @Nullable String warn(ConsoleRequest request, List<String> gaps) {
        gaps.forEach(gap -> request.progress("incomplete: " + gap));
        return gaps.isEmpty() ? null : String.join("; ", gaps);
    }

    /** @param timeOfDay completes a value that is only a date */
    private static long time(ConsoleRequest request, String option, LocalTime timeOfDay, long absent)
            throws ConsoleException {
        String text = request.option(option);
        if (text == null) {
            return absent;
        }
        try {
            return (text.contains("T")
                            ? OffsetDateTime.parse(text)
                            : LocalDate.parse(text).atTime(timeOfDay).atOffset(ZoneOffset.UTC))
                    .toInstant()
                    .toEpochMilli();
        } catch (DateTimeParseException | ArithmeticException invalid) {
            throw new ConsoleException(
                    option + " must be a date such as 2026-11-21, or a time such as 2026-11-21T15:30:00Z", invalid);
        }
    }

    private ArchivePage read(ArchiveQuery.Builder query) throws ConsoleException {
        return Await.done(history.query(query), Await.CHANGE_TIMEOUT);
    }

    private long undelivered() throws ConsoleException {
        return read(ArchiveQuery.of(CallHistoryStore.UNDELIVERED).max(0)).total();
    }

    private Status status(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        return new Status(history.retentionDays(), CallWebhook.of(cluster.tables()), undelivered());
    }

    private Confirmation retention(ConsoleRequest request) throws ConsoleException {
        int days = PageOptions.number("the retention in days", request.argument(0), 0, MAX_RETENTION_DAYS);
        DataLossGuard.check(cluster, request, () -> {
            for (ArchiveIdentifier archive : List.of(CallHistoryStore.CALLS, CallHistoryStore.PARTICIPANTS)) {
                if (!read(history.since(archive, 0)
                                .end(history.expiredThrough(days))
                                .max(1))
                        .records()
                        .isEmpty()) {
                    return DataLoss.of(
                            days == 0
                                    ? "all records of calls"
                                    : "the records of calls that are older than " + days + " days");
                }
            }
            return DataLoss.NONE;
        });
        Await.appliedEverywhere(cluster, CallHistoryStore.RETENTION_DAYS.set(cluster.tables(), days));
        Await.appliedEverywhere(cluster, history.deleteExpired());
        return Confirmation.of(
                days == 0 ? "no records of calls are kept" : "the records of calls are kept for " + days + " days");
    }

    private Confirmation erase(ConsoleRequest request) throws ConsoleException {
        BiPredicate<String, String> isPerson = person(request);
        ReadBarrier.require(cluster);
        for (LiveCall call : stores.calls().list()) {
            if (call.members().stream().anyMatch(member -> isPerson.test(member.account(), member.name()))) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "this person is in the call " + call.id()
                                + ", which will add a record; nothing was changed; repeat the command when the person has left");
            }
        }
        ParticipantEraser eraser =
                new ParticipantEraser(cluster, store, each -> isPerson.test(each.account(), each.name()));
        long count = request.has("--force") ? eraser.erase() : eraser.count();
        DataLoss loss =
                DataLossGuard.confirm(request, DataLoss.of(count, "record of this person", "records of this person"));
        return Confirmation.of(loss.isEmpty() ? "there are no records of this person" : "deleted " + loss.describe());
    }

    /** Returns a test of a participant's account and display name. */
    private static BiPredicate<String, String> person(ConsoleRequest request) throws ConsoleException {
        String typed = request.argumentOrNull(0);
        String name = request.option("--name");
        if (typed == null && name != null) {
            String wanted = comparable(name);
            return (account, shown) -> comparable(shown).equalsIgnoreCase(wanted);
        }
        if (typed != null && name == null && Jid.parse(typed) instanceof BareJid jid) {
            String wanted = CallEventQueue.shortened(jid.toString());
            return (account, shown) -> CallEventQueue.shortened(account).equals(wanted);
        }
        throw new ConsoleException(
                "give either an account such as alice@example.com, or --name; \"call history participants\" shows both");
    }

    private static String comparable(String name) {
        return Normalizer.normalize(CallEventQueue.shortened(name).strip(), Normalizer.Form.NFC);
    }

    private CallWebhook setWebhook(ConsoleRequest request) throws ConsoleException, IOException {
        URI url = url(request.argument(0));
        ReadBarrier.await(cluster, request);
        CallWebhook earlier = CallWebhook.of(cluster.tables());
        CallWebhook webhook = new CallWebhook(url, secret(request, earlier));
        Await.appliedEverywhere(cluster, webhook.save(cluster.tables()));
        if (url.toString().startsWith("http:")) {
            request.progress("this URL does not use TLS, so the names of participants cross the network unencrypted");
        }
        return webhook;
    }

    private static URI url(String text) throws ConsoleException {
        String rule =
                "the URL must look like https://billing.example.com/calls, with special characters percent-encoded, and have at most "
                        + MAX_URL_CHARS + " characters; nothing was changed";
        if (text.length() > MAX_URL_CHARS) {
            throw new ConsoleException(rule);
        }
        try {
            URI url = URI.create(IdnConverter.url(text));
            WebhookUrl.of(url); // The result is unused; the call throws if the URL is invalid.
            return url;
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(
                    rule); // The cause is omitted, because it quotes a URL that may contain a password.
        }
    }

    private String secret(ConsoleRequest request, @Nullable CallWebhook earlier) throws ConsoleException, IOException {
        if (!request.has("--secret-file")) {
            return earlier == null || request.has("--new-secret") ? newSecret() : earlier.secret();
        }
        if (request.has("--new-secret")) {
            throw new ConsoleException("--new-secret and --secret-file exclude each other; nothing was changed");
        }
        return checkedSecret(request.secret("--secret-file", "secret", false));
    }

    private static String checkedSecret(String secret) throws ConsoleException {
        if (!secret.matches("[!-~]{16,256}")) {
            throw new ConsoleException(
                    "the secret must have 16 to 256 ASCII characters without spaces; nothing was changed");
        }
        return secret;
    }

    private String newSecret() {
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(secret);
        return HexFormat.of().formatHex(secret);
    }

    private CallWebhook existingWebhook(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        CallWebhook webhook = CallWebhook.of(cluster.tables());
        if (webhook == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING, "there is no webhook; set one with \"call webhook set <url>\"");
        }
        return webhook;
    }

    private Confirmation testWebhook(ConsoleRequest request) throws ConsoleException {
        CallWebhook webhook = existingWebhook(request);
        Await.local(
                new CallWebhookSender(cluster, history, timers).post(webhook, List.of()),
                Await.CHANGE_TIMEOUT,
                "this node is too busy to send the request");
        return Confirmation.of(webhook + " has accepted the request");
    }

    private Confirmation deleteWebhook(ConsoleRequest request) throws ConsoleException {
        CallWebhook webhook = existingWebhook(request);
        DataLossGuard.check(
                cluster, request, () -> DataLoss.of(undelivered(), "undelivered event", "undelivered events"));
        Await.appliedEverywhere(cluster, CallWebhook.delete(cluster.tables()));
        Await.appliedEverywhere(cluster, history.delete(CallHistoryStore.UNDELIVERED, Long.MAX_VALUE));
        return Confirmation.of("events are no longer posted to " + webhook);
    }
}
