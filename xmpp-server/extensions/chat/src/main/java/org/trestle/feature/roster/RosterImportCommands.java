package org.trestle.feature.roster;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.csv.ColumnNames;
import org.trestle.auth.csv.ColumnPolicy;
import org.trestle.auth.csv.CsvRow;
import org.trestle.auth.csv.CsvTable;
import org.trestle.base.text.TextDecoder;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ProgressReporter;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.UserNameArguments;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp user import-contacts} command, which imports rosters for users who migrate from another server. */
public final class RosterImportCommands {
    /** The maximum number of roster changes in flight. */
    private static final int MAX_ROSTERS_IN_FLIGHT = 100;

    /** The maximum number of errors in text output. */
    private static final int MAX_ERRORS_SHOWN = 20;

    /** The maximum number of errors in JSON output. */
    private static final int MAX_ERRORS_KEPT = 1_000;

    private static final OutputFields<ImportResult> CONTACTS =
            OutputFields.of(fields -> fields.with("success", OutputSchema.FLAG, ImportResult::success)
                    .with("rosters", OutputSchema.NUMBER, ImportResult::rosters)
                    .with("unchanged", OutputSchema.NUMBER, ImportResult::failed)
                    .with("errors", OutputSchema.list(OutputSchema.TEXT), ImportResult::errors)
                    .withText(ImportResult::text)
                    .exit(contacts -> contacts.success() ? 0 : 1));

    private final Cluster cluster;
    private final Accounts accounts;
    private final Supplier<@Nullable String> primaryDomain;

    public RosterImportCommands(Cluster cluster, Accounts accounts, Supplier<@Nullable String> primaryDomain) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.primaryDomain = primaryDomain;
    }

    public static List<CommandDefinition<RosterImportCommands, ?>> definitions() {
        return List.of(CommandDefinition.changing(
                ChangeScope.tables(RosterStore.TABLE),
                CommandDefinition.change(
                        "xmpp user import-contacts",
                        "<csv-file>",
                        "imports mutual roster subscriptions from CSV lines of the form jid,contact,contact...",
                        CONTACTS,
                        RosterImportCommands::importAll)));
    }

    private ImportResult importAll(ConsoleRequest request) throws ConsoleException, IOException {
        ReadBarrier.await(cluster, request);
        CsvTable table;
        Columns columns;
        try {
            table = CsvTable.read(request.terminal().file(request.argument(0)), ColumnNames.ADDRESS);
            columns = Columns.of(table);
        } catch (IllegalArgumentException unreadable) {
            throw new ConsoleException("nothing was imported: " + unreadable.getMessage(), unreadable);
        }
        Map<BareJid, Set<BareJid>> wanted = new LinkedHashMap<>();
        List<String> errors = new ArrayList<>();
        Map<BareJid, BareJid> known = new HashMap<>();
        for (CsvRow row : table.rows()) {
            String problem =
                    table.repeatsHeading(row) && row.error() == null ? null : read(columns, row, known, wanted);
            if (problem != null) {
                errors.add("line " + row.line() + ": " + problem);
            }
        }
        if (table.rows().isEmpty()) {
            throw new ConsoleException(
                    "nothing was imported: the file contains no users; expected lines of the form jid,contact");
        }
        int failed = 0;
        RosterImport rosters = new RosterImport(cluster.tables());
        Map<BareJid, String> overLimit = rosters.withoutCrowded(wanted);
        overLimit.forEach((jid, reason) ->
                errors.add(jid + " was skipped, and was not added to its contacts' rosters: " + reason));
        List<Map.Entry<BareJid, Set<BareJid>>> all = List.copyOf(wanted.entrySet());
        ProgressReporter progress = new ProgressReporter(request, "users");
        for (int from = 0; from < all.size(); from += MAX_ROSTERS_IN_FLIGHT) {
            List<CompletionStage<Boolean>> batch = new ArrayList<>();
            for (Map.Entry<BareJid, Set<BareJid>> one :
                    all.subList(from, Math.min(from + MAX_ROSTERS_IN_FLIGHT, all.size()))) {
                batch.add(rosters.both(one.getKey(), one.getValue()));
            }
            for (CompletionStage<Boolean> done : batch) {
                failed += Await.done(done, Await.CHANGE_TIMEOUT) ? 0 : 1;
            }
            progress.report(Math.min(from + MAX_ROSTERS_IN_FLIGHT, all.size()), all.size());
        }
        Await.appliedEverywhere(cluster);
        return new ImportResult(
                all.size() - failed,
                failed,
                List.copyOf(errors.subList(0, Math.min(errors.size(), MAX_ERRORS_KEPT))),
                errors.size());
    }

    /**
     * Parses one CSV line and adds its mutual subscriptions to {@code wanted}. Returns null on success; otherwise adds
     * nothing and returns an error message. The message never quotes the line, because the operator may have given a
     * password file by mistake.
     *
     * @param known the accounts that have been checked, so that each is held in memory once
     */
    private @Nullable String read(
            Columns columns, CsvRow row, Map<BareJid, BareJid> known, Map<BareJid, Set<BareJid>> wanted) {
        if (row.error() != null) {
            return row.error();
        }
        int first = columns.account();
        BareJid account = null;
        List<BareJid> contacts = new ArrayList<>();
        for (int column = 0; column < row.fields().size(); column++) {
            String field = TextDecoder.trim(row.field(column));
            if (field.isEmpty() || (column != first && !columns.isContact(column))) {
                continue;
            }
            if (!(Jid.parse(UserNameArguments.complete(field, primaryDomain.get())) instanceof BareJid jid)) {
                return "field " + (column + 1) + " is not of the form user@domain";
            }
            if (!known.containsKey(jid) && accounts.status(jid.toString()).isGuest()) {
                return "the account in field " + (column + 1) + " is a guest, who cannot have contacts";
            }
            if (!known.containsKey(jid) && !accounts.exists(jid.toString())) {
                return "the account in field " + (column + 1) + " does not exist (\"xmpp user list\")";
            }
            BareJid shared = known.computeIfAbsent(jid, Function.identity());
            if (column == first) {
                account = shared;
            } else {
                contacts.add(shared);
            }
        }
        if (account == null || contacts.isEmpty()) {
            return "expected jid,contact but found one field";
        }
        for (BareJid contact : contacts) {
            if (!contact.equals(account)) {
                wanted.computeIfAbsent(account, none -> new LinkedHashSet<>()).add(contact);
                wanted.computeIfAbsent(contact, none -> new LinkedHashSet<>()).add(account);
            }
        }
        return null;
    }

    /**
     * The meaning of a file's columns. If the heading labels none as a contact, its further columns of addresses hold the contacts.
     * Columns beyond the heading always do.
     */
    private record Columns(List<String> heading, int account, Set<String> contactNames) {
        static Columns of(CsvTable table) {
            int jid = table.columnNamed("jid"::equals);
            Columns columns = new Columns(
                    table.heading(),
                    Math.max(0, jid >= 0 ? jid : table.columnNamed(ColumnNames.ADDRESS::contains)),
                    table.columnNamed(ColumnNames.CONTACT::contains) < 0 ? ColumnNames.ADDRESS : ColumnNames.CONTACT);
            ColumnPolicy.requireKnown(
                    table,
                    column -> columns.isContact(column)
                            || ColumnNames.ADDRESS.contains(table.heading().get(column)));
            return columns;
        }

        boolean isContact(int column) {
            return column >= heading.size() || contactNames.contains(heading.get(column));
        }
    }

    /** The result of an import, with the first of its errors. It counts as a failure if any line or roster was skipped. */
    record ImportResult(int rosters, int failed, List<String> errors, int errorCount) {
        boolean success() {
            return failed == 0 && errors.isEmpty();
        }

        String text() {
            StringBuilder text = new StringBuilder();
            errors.stream()
                    .limit(MAX_ERRORS_SHOWN)
                    .forEach(error -> text.append("FAILURE: ").append(error).append('\n'));
            if (errorCount > MAX_ERRORS_SHOWN) {
                text.append("FAILURE: … and ")
                        .append(errorCount - MAX_ERRORS_SHOWN)
                        .append(" more lines\n");
            }
            if (failed > 0) {
                text.append("FAILURE: ")
                        .append(failed)
                        .append(
                                " rosters were not changed because the cluster did not respond; import the file again\n");
            }
            return text.append(success() ? "SUCCESS: " : "FAILURE: only ")
                    .append(rosters)
                    .append(" users now have the contacts from this file\n")
                    .toString();
        }
    }
}
