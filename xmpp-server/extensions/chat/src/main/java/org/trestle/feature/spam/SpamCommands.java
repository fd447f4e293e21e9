package org.trestle.feature.spam;

import com.google.common.collect.Lists;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.Plurals;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp spam} commands, which review the users' reports and set who may write to users. */
public final class SpamCommands {
    private static final int DEFAULT_PAGE_REPORTS = 50;

    /** The maximum number of rows that one change deletes, so that it fits into one log entry. */
    private static final int MAX_DELETES_PER_CHANGE = 100;

    /**
     * @param reporters the number of users who have reported the same address
     * @param account whether that address is an account of this server
     */
    private record Entry(SpamReport report, long reporters, boolean account) {}

    private record Page(List<Entry> entries, int offset, int total) {}

    private static final OutputFields<Entry> SUMMARY = OutputFields.of(fields -> fields.with(
                    "ID", "id", OutputSchema.TEXT, entry -> entry.report().id())
            .with("Time", "time", OutputSchema.TEXT, entry -> entry.report().time())
            .with(
                    "Reported",
                    "reported",
                    OutputSchema.TEXT,
                    entry -> entry.report().reported())
            .with(
                    "Reporter",
                    "reporter",
                    OutputSchema.TEXT,
                    entry -> entry.report().reporter())
            .with("Reason", "reason", OutputSchema.TEXT, entry -> entry.report().reason())
            .with("Reports about it", "reporters", OutputSchema.NUMBER, Entry::reporters)
            .with("Local account", "account", OutputSchema.FLAG, Entry::account));

    private static final OutputFields<Entry> DETAILS = SUMMARY.with(
                    "comment", OutputSchema.TEXT, entry -> entry.report().comment())
            .with("message", OutputSchema.TEXT, entry -> entry.report().message())
            .withText(entry -> SUMMARY.text(entry)
                    + quoted("Comment", entry.report().comment())
                    + quoted("Message", entry.report().message()));

    private static final OutputFields<Page> PAGE =
            OutputFields.of(fields -> fields.with("reports", OutputSchema.list(SUMMARY), Page::entries)
                    .with("offset", OutputSchema.NUMBER, Page::offset)
                    .with("total", OutputSchema.NUMBER, Page::total)
                    .withText(SpamCommands::text));

    private static final OutputFields<StrangerPolicy> POLICY =
            OutputFields.of(fields -> fields.with("allowed", OutputSchema.TEXT, StrangerPolicy::word)
                    .withText(policy -> policy.word() + ": " + policy.effect() + "\n"));

    private final Cluster cluster;
    private final Accounts accounts;

    public SpamCommands(Cluster cluster, Accounts accounts) {
        this.accounts = accounts;
        this.cluster = cluster;
    }

    public static List<CommandDefinition<SpamCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp spam list",
                        "[--search TEXT] [--limit COUNT] [--offset COUNT]",
                        "lists the users' spam reports, the newest first; --search: a part of either address",
                        PAGE,
                        SpamCommands::list),
                // This command requires write permission although it changes nothing, because it shows private
                // messages.
                CommandDefinition.changing(
                        ChangeScope.Fixed.NOTHING,
                        CommandDefinition.change(
                                "xmpp spam show",
                                "<id>",
                                "shows a report with the reporter's comment and the reported message",
                                DETAILS,
                                SpamCommands::show)),
                CommandDefinition.change(
                        "xmpp spam del",
                        "<report>",
                        "deletes the report with this ID, or all reports about this address",
                        SpamCommands::delete),
                CommandDefinition.readOnly(
                        "xmpp spam strangers",
                        "",
                        "shows which strangers may send messages to users",
                        POLICY,
                        SpamCommands::policy),
                CommandDefinition.change(
                        "xmpp spam strangers allow",
                        "<who>",
                        "sets which strangers may send messages to users: everyone (the default), local (this server's accounts) or nobody",
                        SpamCommands::allow));
    }

    static List<SettingsSection<?>> settings() {
        return List.of(SettingsSection.value(
                        "strangers",
                        SettingType.choice("everyone", "local", "nobody"),
                        tables -> StrangerPolicy.current(tables).word())
                .change("xmpp spam strangers allow <strangers>"));
    }

    private List<Entry> entries() {
        List<SpamReport> all = new SpamReportStore(cluster.tables()).all();
        Map<String, Long> counts =
                all.stream().collect(Collectors.groupingBy(SpamReport::reported, Collectors.counting()));
        return all.stream()
                .map(report -> new Entry(
                        report, counts.getOrDefault(report.reported(), 1L), accounts.exists(report.reported())))
                .toList();
    }

    private Page list(ConsoleRequest request) throws ConsoleException {
        String search = PageOptions.search(request).toLowerCase(Locale.ROOT);
        int limit = PageOptions.limit(request, DEFAULT_PAGE_REPORTS, SpamReportStore.MAX_TOTAL);
        int offset = PageOptions.offset(request);
        ReadBarrier.await(cluster, request);
        List<Entry> matching = entries().stream()
                .filter(entry -> entry.report().reporter().contains(search)
                        || entry.report().reported().toLowerCase(Locale.ROOT).contains(search))
                .toList();
        return new Page(matching.stream().skip(offset).limit(limit).toList(), offset, matching.size());
    }

    private Entry show(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        return entries().stream()
                .filter(entry -> entry.report().id().equals(request.argument(0)))
                .findFirst()
                .orElseThrow(() -> missing(request));
    }

    private Confirmation delete(ConsoleRequest request) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        String given = request.argument(0);
        Jid address = Jid.parse(given);
        List<SpamReport> matching = new SpamReportStore(cluster.tables())
                .all().stream()
                        .filter(report -> report.id().equals(given)
                                || (address != null && report.reported().equals(address.toString())))
                        .toList();
        if (matching.isEmpty()) {
            throw missing(request);
        }
        for (List<SpamReport> batch : Lists.partition(matching, MAX_DELETES_PER_CHANGE)) {
            Await.appliedEverywhere(cluster, cluster.tables().commit(SpamReportStore.remove(batch)));
        }
        return Confirmation.of(Plurals.count(matching.size(), "report was deleted", "reports were deleted"));
    }

    private static ConsoleException missing(ConsoleRequest request) {
        return new ConsoleException(
                ErrorCategory.MISSING,
                "there is no report for " + request.argument(0) + "; \"xmpp spam list\" shows the reports");
    }

    private StrangerPolicy policy(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return StrangerPolicy.current(cluster.tables());
    }

    private Confirmation allow(ConsoleRequest request) throws ConsoleException {
        StrangerPolicy policy = StrangerPolicy.of(request.argument(0));
        if (policy == null) {
            throw new ConsoleException(
                    "\"" + request.argument(0) + "\" is not one of everyone, local and nobody; nothing was changed");
        }
        Await.appliedEverywhere(
                cluster,
                StrangerPolicy.SETTING.set(cluster.tables(), policy == StrangerPolicy.EVERYONE ? null : policy));
        return Confirmation.of(policy.effect());
    }

    /** Marks each line of a user's text, so that the text cannot pass for the command's own output. */
    private static String quoted(String label, String text) {
        return text.isEmpty()
                ? ""
                : text.lines()
                        .map(line -> "  > " + TerminalEscaper.of(line) + "\n")
                        .collect(Collectors.joining("", label + ":\n", ""));
    }

    private static String text(Page page) {
        if (page.entries().isEmpty()) {
            return page.total() == 0 ? "there are no reports\n" : "the list ends before this offset\n";
        }
        StringBuilder text = new StringBuilder();
        for (Entry entry : page.entries()) {
            SpamReport report = entry.report();
            text.append(report.id() + "  " + report.time() + "  " + report.reporter() + " reports " + report.reported()
                    + " for " + (report.reason().equals("other") ? "another reason" : report.reason())
                    + (entry.reporters() > 1 ? " (" + entry.reporters() + " reports)" : "") + "\n");
        }
        return text + PageOptions.continuation(page.offset(), page.entries().size(), page.total());
    }
}
