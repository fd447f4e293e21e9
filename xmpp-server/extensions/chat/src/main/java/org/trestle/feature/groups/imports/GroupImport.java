package org.trestle.feature.groups.imports;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.trestle.auth.accounts.AccountException;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.feature.groups.Group;
import org.trestle.feature.groups.GroupImportExport;
import org.trestle.feature.groups.GroupStore;
import org.trestle.feature.imports.AccountCreator;
import org.trestle.feature.imports.ImportedGroup;
import org.trestle.feature.imports.MigratedRecordType;
import org.trestle.feature.imports.MigrationDependencies;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.feature.muc.imports.RoomImport;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.shell.ConsoleException;

/** Creates the imported groups. Two groups of one name are never merged, because strangers would then see each other. */
public final class GroupImport {
    private final GroupStore groups;
    private final GroupImportExport transfer;
    private final AccountCreator accounts;
    private final RoomImport rooms;
    private final MigrationReport report;
    private final boolean dryRun;
    private final Executor executor = MigrationDependencies.pool(1);
    private final Set<String> importedNames = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    public GroupImport(
            MigrationDependencies services,
            AccountCreator accounts,
            RoomImport rooms,
            MigrationReport report,
            boolean dryRun) {
        this.groups = new GroupStore(services.cluster());
        this.transfer = services.groups();
        this.accounts = accounts;
        this.rooms = rooms;
        this.report = report;
        this.dryRun = dryRun;
    }

    public void add(ImportedGroup imported) throws ConsoleException {
        String name = checkedName(imported.name());
        Set<String> members = members(imported);
        Group group = groups.find(name);
        // An existing group whose members are all in the input is taken for the result of an earlier import.
        if (!importedNames.add(name)
                || (group != null && (group.directory() != null || !members.containsAll(groups.members(group))))) {
            throw new IllegalArgumentException("a group with other members already has this name");
        }
        if (members.size() > Group.MAX_MEMBERS) {
            throw new IllegalArgumentException("a group has at most " + Group.MAX_MEMBERS + " members");
        }
        Map<BareJid, Affiliation> affiliations = affiliations(imported);
        if (!dryRun) {
            Group stored =
                    group == null ? await(groups.add(name, imported.description(), imported.sharedRoster())) : group;
            await(groups.addMembers(stored, members));
            for (Map.Entry<BareJid, Affiliation> each : affiliations.entrySet()) {
                await(transfer.affiliate(stored, each.getKey(), each.getValue(), executor));
            }
        }
        if (group == null) {
            report.add(MigratedRecordType.GROUPS, 1);
        } else {
            report.alreadyPresent();
        }
    }

    private static String checkedName(String name) {
        try {
            return GroupStore.checkedName(name);
        } catch (AccountException invalid) {
            throw new IllegalArgumentException(invalid.getMessage(), invalid);
        }
    }

    private Set<String> members(ImportedGroup group) {
        Set<String> members = new TreeSet<>();
        for (String member : group.members()) {
            if (Jid.parse(member) instanceof BareJid jid && accounts.exists(jid.toString())) {
                members.add(jid.toString());
            } else {
                report.skipped(
                        "the member " + member + " of the group " + group.name(), "this cluster has no such account");
            }
        }
        String domain = group.wholeDomain();
        if (domain != null) {
            members.addAll(accounts.of(domain));
        }
        return members;
    }

    private Map<BareJid, Affiliation> affiliations(ImportedGroup group) {
        Map<BareJid, Affiliation> affiliations = new LinkedHashMap<>();
        group.rooms().forEach((address, name) -> {
            Affiliation affiliation = Affiliation.of(name);
            if (Jid.parse(address) instanceof BareJid room
                    && rooms.contains(room)
                    && affiliation != null
                    && affiliation.atLeast(Affiliation.MEMBER)) {
                affiliations.put(room, affiliation);
            } else {
                report.skipped(
                        "the affiliation of the group " + group.name() + " with " + address,
                        "no such room was imported, or the affiliation is not valid");
            }
        });
        return affiliations;
    }

    /** Waits for a change. A refusal skips the group, whereas a failure of the cluster stops the import. */
    private static <T> T await(CompletionStage<T> change) throws ConsoleException {
        Throwable failure = Await.done(
                        change.handle((done, failed) -> Optional.ofNullable(failed)), Await.CHANGE_TIMEOUT)
                .map(FailureCauses::cause)
                .orElse(null);
        if (failure instanceof AccountException refused && refused.category() != ErrorCategory.BUSY) {
            throw new IllegalArgumentException(refused.getMessage(), refused);
        }
        return Await.done(change, Await.CHANGE_TIMEOUT);
    }
}
