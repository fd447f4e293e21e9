/** One node's copy of the store, in an SQLite file. These classes block and are confined to one thread. */
@NullMarked
package org.trestle.store.sqlite;

import org.jspecify.annotations.NullMarked;
