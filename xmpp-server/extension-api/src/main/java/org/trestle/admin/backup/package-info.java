/** What a capability tells backups, rollbacks and deletions about its data. */
@NullMarked
package org.trestle.admin.backup;

import org.jspecify.annotations.NullMarked;
