"""In secure mode, every Python process of a test imports this first."""

import secure_clients

secure_clients.patch()
