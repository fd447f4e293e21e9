/** Tests of backups, restores and rollbacks. */
@NullMarked
package org.trestle.deploy.backup;

import org.jspecify.annotations.NullMarked;
