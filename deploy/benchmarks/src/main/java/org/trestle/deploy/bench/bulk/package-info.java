/** Times the operations on all stored data: import, join, backup, export and restore. */
@NullMarked
package org.trestle.deploy.bench.bulk;

import org.jspecify.annotations.NullMarked;
