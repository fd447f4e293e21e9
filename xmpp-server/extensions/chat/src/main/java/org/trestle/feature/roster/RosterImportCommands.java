package org.trestle.feature.roster;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.csv.ColumnNames;
import org.trestle.auth.csv.CsvRow;
import org.trestle.auth.csv.CsvTable;
import org.trestle.auth.csv.TextDecoder;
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

    private static final OutputFields<ImportResult> CONTACTS = OutputFields.<ImportResult>of()
            .with("success", OutputSchema.FLAG, ImportResult::success)
            .with("rosters", OutputSchema.NUMBER, ImportResult::rosters)
            .with("unchanged", OutputSchema.NUMBER, ImportResult::failed)
            .with("errors", OutputSchema.list(OutputSchema.TEXT), ImportResult::errors)
            .withText(ImportResult::text)
            .exit(contacts -> contacts.success() ? 0 : 1);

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
        try {
            table = CsvTable.read(request.terminal().file(request.argument(0)), ColumnNames.ADDRESS);
        } catch (IllegalArgumentException unreadable) {
            throw new ConsoleException("nothing was imported: " + unreadable.getMessage(), unreadable);
        }
        Map<BareJid, Set<BareJid>> wanted = new LinkedHashMap<>();
        List<String> errors = new ArrayList<>();
        for (CsvRow row : table.rows()) {
            String problem = read(table, row, wanted);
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
        return new ImportResult(all.size() - failed, failed, errors);
    }

    /**
     * Parses one CSV line and adds its mutual subscriptions to {@code wanted}. Returns null on success; otherwise adds
     * nothing and returns an error message. The message never quotes the line, because the operator may have given a
     * password file by mistake.
     */
    private @Nullable String read(CsvTable table, CsvRow row, Map<BareJid, Set<BareJid>> wanted) {
        if (row.error() != null) {
            return row.error();
        }
        int first = Math.max(
                0,
                table.columnNamed("jid"::equals) >= 0
                        ? table.columnNamed("jid"::equals)
                        : table.columnNamed(ColumnNames.ADDRESS::contains));
        BareJid account = null;
        List<BareJid> contacts = new ArrayList<>();
        for (int column = 0; column < row.fields().size(); column++) {
            String field = TextDecoder.trim(row.field(column));
            if (field.isEmpty() || (column != first && !isContact(table, column))) {
                continue;
            }
            if (!(Jid.parse(UserNameArguments.complete(field, primaryDomain.get())) instanceof BareJid jid)) {
                return "field " + (column + 1) + " is not of the form user@domain";
            }
            if (accounts.status(jid.toString()).isGuest()) {
                return "the account in field " + (column + 1) + " is a guest, who cannot have contacts";
            }
            if (!accounts.exists(jid.toString())) {
                return "the account in field " + (column + 1) + " does not exist (\"xmpp user list\")";
            }
            if (column == first) {
                account = jid;
            } else {
                contacts.add(jid);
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
     * Returns whether a CSV column holds a contact. If the header labels no column as a contact, every column does.
     * Otherwise, the labelled columns and any columns beyond the end of the header do.
     */
    private static boolean isContact(CsvTable table, int column) {
        return table.columnNamed(RosterImportCommands::contact) < 0
                || column >= table.heading().size()
                || contact(table.heading().get(column));
    }

    private static boolean contact(String name) {
        return name.startsWith("contact") || name.startsWith("kontakt");
    }

    /** The result of an import. It counts as a failure if any line or roster was skipped. */
    record ImportResult(int rosters, int failed, List<String> errors) {
        boolean success() {
            return failed == 0 && errors.isEmpty();
        }

        String text() {
            StringBuilder text = new StringBuilder();
            errors.stream()
                    .limit(MAX_ERRORS_SHOWN)
                    .forEach(error -> text.append("FAILURE: ").append(error).append('\n'));
            if (errors.size() > MAX_ERRORS_SHOWN) {
                text.append("FAILURE: … and ")
                        .append(errors.size() - MAX_ERRORS_SHOWN)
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
