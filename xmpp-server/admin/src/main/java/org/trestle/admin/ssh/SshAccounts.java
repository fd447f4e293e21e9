package org.trestle.admin.ssh;

import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.SshAccessStore;

/** Looks up the operator accounts that currently have SSH access. */
record SshAccounts(OperatorAccountStore operators, SshAccessStore access) {
    /** Returns the operator account with this name, or null if it does not exist or has no SSH access. */
    @Nullable
    Operator find(String name) {
        Operator operator = operators.find(name);
        return operator == null || !access.isGranted(operator.name()) ? null : operator;
    }

    boolean any() {
        return access.names().stream().anyMatch(name -> find(name) != null);
    }
}
