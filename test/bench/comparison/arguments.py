"""What the command lines of the comparisons have in common."""

import argparse


def names(allowed):
    """A type for argparse: some of `allowed`, separated by commas."""
    def parse(text):
        chosen = text.split(",")
        for each in chosen:
            if each not in allowed:
                raise argparse.ArgumentTypeError(f"{each} is none of {', '.join(allowed)}")
        return chosen
    return parse
