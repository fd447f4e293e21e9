/** HTTP File Upload (XEP-0363): slots, commands, checks and backups. The subpackages keep and serve the files. */
@NullMarked
package org.trestle.feature.upload;

import org.jspecify.annotations.NullMarked;
