package org.trestle.node.xmpp;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.sheet.Letters;
import org.trestle.auth.sheet.Sheet;
import org.trestle.auth.sheet.SheetRow;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Freshness;
import org.trestle.node.console.Progress;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.feature.roster.RosterImport;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;

/** The {@code xmpp user import-contacts} command, which imports rosters for users who migrate from another server. */
public final class ContactCommands {
    /** The maximum number of roster changes in flight. */
    private static final int BATCH = 100;

    /** The maximum number of errors in text output. */
    private static final int QUOTED = 20;

    private static final Fields<Contacts> CONTACTS = Fields.<Contacts>of()
            .with("success", Schema.FLAG, Contacts::success)
            .with("rosters", Schema.NUMBER, Contacts::rosters)
            .with("unchanged", Schema.NUMBER, Contacts::full)
            .with("errors", Schema.list(Schema.TEXT), Contacts::errors)
            .said(Contacts::text)
            .exit(contacts -> contacts.success() ? 0 : 1);

    private final Cluster cluster;
    private final Accounts accounts;

    public ContactCommands(Cluster cluster, Accounts accounts) {
        this.cluster = cluster;
        this.accounts = accounts;
    }

    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<ContactCommands, ?>> definitions() {
        return List.of(CommandDefinition.change(
                "xmpp user import-contacts",
                "<csv-file>",
                "imports mutual roster subscriptions from CSV lines of the form jid,contact,contact...",
                CONTACTS,
                ContactCommands::importAll));
    }

    private Contacts importAll(Request request) throws ConsoleException, IOException {
        Freshness.await(cluster, request);
        Sheet sheet = Sheet.read(request.terminal().file(request.argument(0)), List.of(Sheet.ADDRESS));
        Map<BareJid, Set<BareJid>> wanted = new LinkedHashMap<>();
        List<String> errors = new ArrayList<>();
        for (SheetRow row : sheet.rows()) {
            String wrong = read(sheet, row, wanted);
            if (wrong != null) {
                errors.add("line " + row.line() + ": " + wrong);
            }
        }
        if (sheet.rows().isEmpty()) {
            request.progress("the file contains no users");
        }
        int full = 0;
        RosterImport rosters = new RosterImport(cluster.tables());
        Map<BareJid, String> crowded = rosters.withoutCrowded(wanted);
        crowded.forEach(
                (jid, why) -> errors.add(jid + " was skipped, and was not added to its contacts' rosters: " + why));
        List<Map.Entry<BareJid, Set<BareJid>>> all = List.copyOf(wanted.entrySet());
        Progress progress = new Progress(request, "users");
        for (int from = 0; from < all.size(); from += BATCH) {
            List<CompletionStage<Boolean>> batch = new ArrayList<>();
            for (Map.Entry<BareJid, Set<BareJid>> one : all.subList(from, Math.min(from + BATCH, all.size()))) {
                batch.add(rosters.both(one.getKey(), one.getValue()));
            }
            for (CompletionStage<Boolean> done : batch) {
                full += Await.done(done, Await.CHANGE) ? 0 : 1;
            }
            progress.at(Math.min(from + BATCH, all.size()), all.size());
        }
        Await.everywhere(cluster);
        return new Contacts(all.size() - full, full, errors);
    }

    /**
     * Adds the subscriptions of one line in both directions and returns null, or adds nothing and returns an error. The
     * error never quotes the line, because the operator may have given the password file by mistake.
     */
    private @Nullable String read(Sheet sheet, SheetRow row, Map<BareJid, Set<BareJid>> wanted) {
        if (row.error() != null) {
            return row.error();
        }
        int first = Math.max(
                0, sheet.named("jid"::equals) >= 0 ? sheet.named("jid"::equals) : sheet.named(Sheet.ADDRESS::contains));
        BareJid account = null;
        List<BareJid> contacts = new ArrayList<>();
        for (int column = 0; column < row.fields().size(); column++) {
            if (row.field(column).isEmpty() || (column != first && !isContact(sheet, column))) {
                continue;
            }
            if (!(Jid.parse(Letters.trim(row.field(column))) instanceof BareJid jid)) {
                return "field " + (column + 1) + " is not of the form user@domain";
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
     * Returns whether a column holds a contact. If the header names contact columns, these and any columns beyond the
     * header do; otherwise all columns do.
     */
    private static boolean isContact(Sheet sheet, int column) {
        return sheet.named(ContactCommands::contact) < 0
                || column >= sheet.heading().size()
                || contact(sheet.heading().get(column));
    }

    private static boolean contact(String name) {
        return name.startsWith("contact") || name.startsWith("kontakt");
    }

    /** The result of an import. It counts as a failure if any line or roster was skipped. */
    record Contacts(int rosters, int full, List<String> errors) {
        boolean success() {
            return full == 0 && errors.isEmpty();
        }

        String text() {
            StringBuilder text = new StringBuilder();
            errors.stream()
                    .limit(QUOTED)
                    .forEach(error -> text.append("FAILURE: ").append(error).append('\n'));
            if (errors.size() > QUOTED) {
                text.append("FAILURE: … and ").append(errors.size() - QUOTED).append(" more lines\n");
            }
            if (full > 0) {
                text.append("FAILURE: ")
                        .append(full)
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
