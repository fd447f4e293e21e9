/** Creates, verifies, restores and rolls back to backups. A backup contains the whole cluster in one encrypted file. */
@NullMarked
package org.trestle.operations.backup;

import org.jspecify.annotations.NullMarked;
