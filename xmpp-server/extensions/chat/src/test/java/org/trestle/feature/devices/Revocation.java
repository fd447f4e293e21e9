package org.trestle.feature.devices;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.trestle.auth.accounts.Accounts;
import org.trestle.server.TestCluster;

/** Every way in which the access of Alice's phone can be revoked. */
public enum Revocation {
    DEVICE_LOGOUT,
    LOGOUT_OF_ALL_DEVICES,
    PASSWORD_RESET,
    PASSWORD_CHANGE_ON_ANOTHER_DEVICE,
    PASSWORD_IMPORT,
    DISABLING,
    DELETION;

    public static final String ALICE = "alice@" + TestCluster.DOMAIN;

    /**
     * Commits the revocation. An account that was disabled or deleted is restored at once, which must not restore anything
     * that was revoked. No directory entry is removed here, so that the nodes have to end the sessions by themselves.
     */
    public void apply(Accounts accounts, String device) throws Exception {
        CompletionStage<?> done = switch (this) {
            case DEVICE_LOGOUT -> accounts.revocations().revoke(ALICE, List.of(device));
            case LOGOUT_OF_ALL_DEVICES -> accounts.revocations().revoke(ALICE, null);
            case PASSWORD_RESET -> accounts.passwd(ALICE, "secret");
            case PASSWORD_CHANGE_ON_ANOTHER_DEVICE ->
                accounts.changeOwnPassword(
                        ALICE, "secret", accounts.revocations().issue(ALICE, device));
            case PASSWORD_IMPORT ->
                importPassword(accounts, "other")
                        .thenCompose(imported -> accounts.passwdKeepingSessions(ALICE, "secret"));
            case DISABLING -> accounts.enable(ALICE, false).thenCompose(disabled -> accounts.enable(ALICE, true));
            case DELETION -> accounts.del(ALICE).thenCompose(deleted -> accounts.add(ALICE, "secret", false));
        };
        done.toCompletableFuture().get(90, TimeUnit.SECONDS);
    }

    static CompletionStage<?> importPassword(Accounts accounts, String password) {
        return accounts.importAll(
                (ALICE + "," + password + "\n").getBytes(StandardCharsets.UTF_8), true, report -> true);
    }
}
