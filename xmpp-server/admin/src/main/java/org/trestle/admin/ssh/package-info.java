/**
 * The console over SSH, for operator accounts: the server, authentication, command execution, the interactive prompt,
 * and SFTP access to the node's {@code pki} directory. The commands themselves are defined through the {@code console}
 * package.
 */
@NullMarked
package org.trestle.admin.ssh;

import org.jspecify.annotations.NullMarked;
