"""What a release does to the database: its new migrations, and those that have run."""
