#include "server/conclaved_program/conclaved.hpp"

int main(int count, char** values) {
    return conclave::run_conclaved(count, values);
}
